"""`provd recovery`: backups of provd, the recovery key, and the restore from such a backup."""

import sys
import time
from collections.abc import Sequence
from contextlib import redirect_stdout, suppress
from pathlib import Path
from typing import IO

import click

from provd.admin.self_backup.key import parse_recovery_key
from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.cluster.root_login import ask_login, login_options, retry_login
from provd.cli.errors import Blocked, Failed, Unanswered, Unreachable, WrongUse
from provd.cli.output import (
    age,
    confirm,
    minute,
    output_option,
    print_checks,
    print_json,
    print_table,
    yes_option,
)
from provd.cli.output_file import FILE, STDOUT, default_file, describe_file, writing
from provd.domain.errors import Invalid
from provd.domain.text.secrets import Secret
from provd.system import clock
from provd.system.installation import log_command
from provd.system.small_files import LARGEST_CREDENTIAL, decode_text, exists, read_at_most

PATH = "/api/recovery"
PIECE = 1 << 20
START_SECONDS = 120.0
COPY_SECONDS = 900.0


@click.group()
def recovery() -> None:
    """See what would happen if a node died. Keep encrypted backups of provd, and get it back from one."""


@recovery.command()
@output_option
@click.pass_obj
def status(client: Client, output: str) -> None:
    """Show where the backups are. The exit code is 3 if there is a warning."""
    show(client.get(PATH, returns=views.RecoveryView), output)


@recovery.command()
@click.argument("key_file", type=FILE, default=lambda: default_file("provd-recovery-key.txt"))
@click.option("--new-key", is_flag=True, help="Replace the key, and the backups that were made with it.")
@click.pass_obj
def on(client: Client, key_file: Path, new_key: bool) -> None:
    """Save a recovery key to KEY_FILE, and turn backups on. provd cannot show the key again.

    KEY_FILE can be - for stdout, which is the default in Docker. Otherwise it is provd-recovery-key.txt.
    """
    if client.get(PATH, returns=views.RecoveryView)["on"] and not new_key:
        raise Failed("Backups are on already. If you have lost the key, use --new-key")
    if key_file != STDOUT and exists(key_file):
        raise Failed(f"{key_file} exists. Name another file for the key")
    key = client.post(f"{PATH}/key", returns=views.RecoveryKeyView)
    command = ["recovery", "on", *(["--new-key"] if new_key else [])]
    with writing(key_file, command, is_text=True, replaces=False) as file:
        file.write(key["file"].encode())
    click.echo(f"Wrote the recovery key to {describe_file(key_file)}. Keep it outside the cluster", err=True)
    with redirect_stdout(sys.stderr if key_file == STDOUT else sys.stdout):
        show(client.request("PUT", PATH, {"recovery_key": key["recovery_key"]}, returns=views.RecoveryView))


@recovery.command()
@yes_option
@click.pass_obj
def off(client: Client, yes: bool) -> None:
    """Decline backups and their warning, and remove them from the nodes."""
    confirm(
        "Without backups, provd and the configuration backups of all nodes die with its machine. Continue?",
        yes,
    )
    warn(client.request("DELETE", PATH, returns=views.NotRemovedView)["left"])
    click.echo("Backups are off", err=True)


@recovery.command()
@click.pass_obj
def copy(client: Client) -> None:
    """Make a backup now."""
    show(client.post(f"{PATH}/copies", returns=views.RecoveryView))


@recovery.command()
@yes_option
@click.pass_obj
def keep(client: Client, yes: bool) -> None:
    """Go on with an older state, and discard the newer backups."""
    if client.get(PATH, returns=views.RecoveryView)["outdated"]:
        confirm(
            "The hosts, settings and configuration backups that only the newer backups have are "
            "lost. Continue?",
            yes,
        )
    show(client.post(f"{PATH}/keep", returns=views.RecoveryView))


@recovery.command()
@click.argument("path")
@click.pass_obj
def directory(client: Client, path: str) -> None:
    """Also write backups to PATH on provd's machine, such as the mount of a NAS. "" ends that."""
    show(client.request("PUT", f"{PATH}/directory", {"directory": path}, returns=views.RecoveryView))


@recovery.command()
@click.argument("file", type=FILE)
@click.pass_obj
def download(client: Client, file: Path) -> None:
    """Save a new backup to FILE, or with - to stdout."""
    with (
        writing(file, ["recovery", "download"], mode=0o666) as target,  # It is encrypted.
        client.stream(f"{PATH}/file", COPY_SECONDS) as got,
    ):
        target.writelines(got.iter_bytes())
    click.echo(f"Saved a backup to {describe_file(file)}. Keep it on another machine than provd", err=True)


@recovery.command()
@click.argument("address", required=False)
@click.option("--key-file", type=click.File("rb"), help="The recovery key; - for stdin. Default: ask.")
@click.option("--file", type=click.File("rb"), help="Use this backup instead of those on the nodes.")
@click.option("--replace", is_flag=True, help="Also if this provd has hosts or a history of its own.")
@login_options
@click.pass_obj
def restore(
    client: Client,
    address: str | None,
    key_file: IO[bytes] | None,
    file: IO[bytes] | None,
    replace: bool,
    fingerprint: str | None,
    password: str | None,
    second_factor: str | None,
) -> None:
    """Take over from the newest backup, and lock the former provd out.

    ADDRESS is any node. Leave it out if provd is connected already, or if no node is left.
    """
    login = ask_login(client, address, fingerprint, password, second_factor) if address else {}
    request = {"recovery_key": read_key(key_file), "uploaded": file is not None, "replace": replace}
    offset = 0
    while file is not None and ((piece := file.read(PIECE)) or not offset):
        if not piece:
            raise WrongUse(f"{file.name} is empty")
        offset = client.append(f"{PATH}/upload", offset, piece, returns=views.CopyUploadView)["offset"]
    restore_from_backup(client, request, login)


@recovery.command()
@click.option("--remove", is_flag=True, help="Remove their users, tokens and SSH keys.")
@click.option("--with-copies", is_flag=True, help="With --remove: also delete their backups on the nodes.")
@yes_option
@click.pass_obj
def others(client: Client, remove: bool, with_copies: bool, yes: bool) -> None:
    """Look for what another provd has left in the cluster."""
    found = client.post(f"{PATH}/others", returns=views.RecoveryView)
    if not print_other_instances(found):
        click.echo("Found nothing of another provd", err=True)
    elif remove:
        lost = " Its backups are deleted for good." if with_copies else ""
        confirm(f"That provd loses its access.{lost} Continue?", yes)
        left = client.request(
            "DELETE", f"{PATH}/others", with_copies=str(with_copies).lower(), returns=views.NotRemovedView
        )["left"]
        warn(left)
        click.echo("Removed", err=True)


def read_key(file: IO[bytes] | None) -> str:
    """Return the recovery key from `file`. Without a file, prompt until the user enters a well-formed key."""
    if file is None:
        if not sys.stdin.isatty():
            raise WrongUse("Pass the recovery key with --key-file")
        while True:
            typed = str(click.prompt("Recovery key", hide_input=True, err=True))
            try:
                parse_recovery_key(Secret(typed))
            except Invalid:
                click.echo("That is not a recovery key, or it has a typo", err=True)
            else:
                return typed
    try:
        return decode_text(read_at_most(file, LARGEST_CREDENTIAL))
    except ValueError as exc:
        raise WrongUse(f"{file.name} is not the file of a recovery key") from exc


def restore_from_backup(client: Client, request: Json, login: Json) -> None:
    """Restore provd from one of its backups, and wait until it runs with the restored state.

    On a terminal, it offers to correct the login, and asks before this provd's own state is replaced.
    """

    def send() -> views.RestoredView:
        """Post the restore request with the current login."""
        return client.post(f"{PATH}/restore", {**request, "login": login or None}, returns=views.RestoredView)

    try:
        done = retry_login(login, send)
    except Unanswered as exc:
        if exc.field != "replace" or not sys.stdin.isatty():
            raise
        click.confirm(f"{exc.cause} Continue?", abort=True, err=True)
        request = {**request, "replace": True}
        done = retry_login(login, send)
    deadline = time.monotonic() + START_SECONDS
    while (current := _status(client)) is None or current["recovered_at"] != done["recovered_at"]:
        if time.monotonic() > deadline:
            raise Failed(f"The backup is ready, but provd has not started with it. See `{log_command()}`")
        clock.sleep(0.2)
    click.echo(f"Recovered provd from the backup of {minute(done['taken_at'])} ({done['source']})", err=True)
    for note in done["notes"]:
        click.echo(f"- {note}", err=True)
    if current["handover_owed"]:
        click.echo("provd locks the former one out next. `provd recovery status` shows when it has", err=True)


def _status(client: Client) -> views.RecoveryView | None:
    """Return the status of provd's own backups, or None while the daemon is unreachable."""
    with suppress(Unreachable):
        return client.get(PATH, returns=views.RecoveryView)
    return None


def print_other_instances(found: views.ImportView | views.RecoveryView) -> bool:
    """Print the backups and the access that another provd has left in the cluster.

    Returns whether there are any.
    """
    if found["other_copies"]:
        click.echo(f"A former provd has left backups on {', '.join(found['other_copies'])}", err=True)
    if found["other_access"]:
        click.echo(f"Another provd has {', '.join(found['other_access'])}", err=True)
    return bool(found["other_copies"] or found["other_access"])


def show(found: views.RecoveryView, output: str = "table") -> None:
    """Print the status of provd's own backups: where they are and how old.

    Exits with 3 if there is a warning.
    """
    if output == "json":
        print_json(found)
    else:
        rows = [
            (
                place["name"],
                age(place["taken_at"]),
                "yes" if place["is_elsewhere"] else "no",
                place["problem"],
            )
            for place in found["places"]
        ]
        none = "There is no backup yet" if found["on"] else "Backups are off"
        print_table(("place", "backup", "on another machine", "problem"), rows, none=none)
        if found["on"] and (needed := found.get("needed_offline")):
            title = "For a recovery without the internet (`provd manual backups`), keep ready:"
            click.echo("\n- ".join([title, *needed]), err=True)
        print_other_instances(found)
        print_checks([found["check"]] if found["check"] else [])
    if found["check"]:
        raise click.exceptions.Exit(Blocked.exit_code)


def warn(sentences: Sequence[str]) -> None:
    """Print each sentence as a warning to stderr."""
    for sentence in sentences:
        click.secho(f"Warning: {sentence}", fg="yellow", err=True)
