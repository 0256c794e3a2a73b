"""`provd host files`: the files in the archives and configuration backups of a host."""

import os
import shlex
import sys
from collections.abc import Callable
from datetime import date, datetime
from pathlib import Path
from typing import IO

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed, Unreachable, WrongUse
from provd.cli.host_os.kept_copies import amount_and_expiry, delete_copy, owner_id, print_copies
from provd.cli.output import (
    complete_host,
    confirm,
    dry_run_option,
    minute,
    output_option,
    print_json,
    print_table,
    yes_option,
)
from provd.cli.output_file import STDOUT, cannot_write, writing
from provd.domain.text.file_names import escaped, unescaped
from provd.domain.text.labels import source_label
from provd.domain.text.wording import size
from provd.system.small_files import exists

VERIFY_SECONDS = 900.0
"""The read timeout of a download. provd reads all of it before it sends the first byte."""


@click.command()
@click.argument("host", required=False, shell_complete=complete_host)
@click.argument("path", required=False)
@click.option(
    "--from",
    "source",
    metavar="SOURCE",
    help="A day such as 2026-03-14, a name such as settings-12, or archive or settings for the newest one.",
)
@click.option("-d", "--download", is_flag=True, help="Save it in this directory; a folder as a tar.gz file.")
@click.option("--to", metavar="FILE", help="Download it to this file or directory; - for stdout.")
@click.option(
    "--diff", is_flag=True, help="Show the file's last change, or with --from the change in SOURCE."
)
@click.option("--against", metavar="SOURCE", help="Show what changed in the file since this version.")
@click.option(
    "--delete",
    metavar="SOURCE",
    help="Delete an archive such as archive-3, or a configuration backup of a removed host.",
)
@dry_run_option
@yes_option
@output_option
@click.pass_obj
def files(
    client: Client,
    host: str | None,
    path: str | None,
    source: str | None,
    download: bool,
    to: str | None,
    diff: bool,
    against: str | None,
    delete: str | None,
    dry_run: bool,
    yes: bool,
    output: str,
) -> None:
    """List, compare, download and delete the saved files of a host.

    Without PATH, it lists the archives and configuration backups. PATH comes from the newest archive that has
    it, else from the newest configuration backup. A name such as fan.sh or '*.conf' is searched in all of
    them; the exit code is 0 only for a whole path. To get a file back: provd host files pve1 /etc/hosts
    --download

    HOST can be a removed host. Without HOST, it lists the archives of all hosts, and the configuration
    backups of removed hosts.
    """
    download = download or to is not None
    diff = diff or against is not None
    if download and diff:
        raise WrongUse("Choose either a download or a diff")
    if (download or diff) and path is None:
        raise WrongUse("Give the PATH of a file or folder, such as /etc/hosts")
    if delete is not None:
        if path is not None or source is not None:
            raise WrongUse("--delete deletes a whole archive. Leave out PATH and --from")
        delete_copy(client, delete, host, output, dry_run=dry_run, yes=yes)
        return
    if dry_run:
        raise WrongUse("--dry-run needs --delete")
    if host is None:
        if source is not None:
            raise WrongUse("--from needs a HOST")
        print_copies(client, output)
        return
    api = f"/api/hosts/{owner_id(client, host)}/files"
    wanted = f"/{escaped(unescaped(path or ''))}"
    source, against = (text and _resolve_source(client, api, text) for text in (source, against))

    def show[View](found: View, print_text: Callable[[View], None]) -> None:
        if output == "json":
            print_json(found)
        else:
            print_text(found)

    if diff:
        changes = client.get(
            f"{api}/changes", path=wanted, source=source, against=against, returns=views.SavedFileChanges
        )
        show(changes, _print_changes)
    elif download:
        found = client.get(api, path=wanted, source=source, limit=1, returns=views.SavedFileListing)
        file = _download(client, host, api, found, to or ".", yes)
        if file is None:
            _print_others(found)
        elif output == "json":
            print_json({key: found[key] for key in ("source", "entry", "others")} | {"file": str(file)})
        else:
            _print_saved(found, file)
    elif path is None and source is None:
        show(client.get(f"{api}/sources", returns=views.FileSourceList), _print_sources)
    else:
        try:
            found = client.get(api, path=wanted, source=source, limit=1000, returns=views.SavedFileListing)
        except Failed as exc:
            if output == "json" or not _print_matches(client, api, host, wanted, source):
                raise
            if "/" in (path or ""):  # A file of the same name may be quite another one.
                raise
            raise click.exceptions.Exit(exc.exit_code) from exc  # For a script, the path itself is not there.
        show(found, _print_listing)


def _resolve_source(client: Client, api: str, text: str) -> str:
    """Convert the value of `--from` or `--against` to the name of an archive or configuration backup.

    A number is the ID of a configuration backup. A day means the last one until its end, in local time, and
    raises `Failed` if there is none. Other text is returned unchanged.
    """
    if text.isdecimal():
        return f"settings-{text}"
    try:
        day = date.fromisoformat(text)
    except ValueError:
        return text
    for source in client.get(f"{api}/sources", returns=views.FileSourceList)["sources"]:
        if (
            source["kind"] == "snapshot"
            and datetime.fromisoformat(source["taken_at"]).astimezone().date() <= day
        ):
            return _name(source)
    raise Failed(f"provd has no configuration backup of {day} or before")


def _name(source: views.FileSourceView) -> str:
    """Return the name by which users know an archive or configuration backup, such as `settings-12`."""
    return source_label(source["name"])


def _origin(source: views.FileSourceView) -> str:
    """Return the name of an archive or configuration backup with the time at which it was made."""
    return f"{_name(source)} of {minute(source['taken_at'])}"


def _source_row(source: views.FileSourceView) -> tuple[object, ...]:
    """Return the table row of an archive or configuration backup."""
    name = _name(source)
    saved = minute(source["taken_at"])
    operation = f"operation {source['operation_id']}" if source["operation_id"] else ""
    return name, saved, operation, *amount_and_expiry(source)


def _print_sources(found: views.FileSourceList) -> None:
    """Print the table of a host's archives and configuration backups, and warn about damaged ones."""
    rows = [_source_row(source) for source in found["sources"]]
    print_table(
        ("source", "saved", "for", "files", "size", "expires"), rows, none="There are no saved files."
    )
    for source in found["sources"]:
        if source["damaged"]:
            click.echo(f"Warning: {_name(source)} is damaged.", err=True)
    if found["error"]:
        click.echo(f"Warning: the archives cannot be listed: {found['error']}", err=True)
    if rows:
        click.echo("Add a path to list it, such as / or /opt.", err=True)


def _print_matches(client: Client, api: str, host: str, name: str, source: str | None) -> bool:
    """Search the saved files for `name`, and print the matches with a download command.

    Returns whether there are any.
    """
    try:
        found = client.get(f"{api}/search", name=name, source=source, returns=views.FileMatchList)
    except Failed:  # There is no such source.
        return False
    rows = [
        (match["path"], minute(match["source"]["taken_at"]), _name(match["source"]))
        for match in found["matches"]
    ]
    if not rows:
        return False
    print_table(("path", "saved", "source"), rows, none="")
    for why in found["unread"]:
        click.echo(f"Warning: {why}", err=True)
    if found["has_more"]:
        click.echo("There are more. Give more of the name, or the whole path.", err=True)
    path, _, newest = rows[0]
    click.echo(
        f"To get one back: provd host files {host} {shlex.quote(path)} --from {newest} --download", err=True
    )
    return True


def _print_listing(found: views.SavedFileListing) -> None:
    """Print the entries of a saved folder, or a single file, like `ls -l`, and name their source."""
    is_folder = found["entry"]["type"] == "folder"
    rows = [
        (
            entry["mode"] or "",
            entry["owner"] or "",
            size(entry["size"]),
            entry["files"] if entry["type"] == "folder" else "",
            minute(entry["modified_at"]) if entry["modified_at"] else "",
            entry["name"] + {"folder": "/", "link": f" -> {entry['link']}", "file": ""}[entry["type"]],
        )
        for entry in (found["entries"] if is_folder else [found["entry"]])
    ]
    print_table(("mode", "owner", "size", "files", "modified", "name"), rows, none="The folder is empty.")
    if found["next"]:
        click.echo(f"These are the first {len(rows)} names. The download and the page have all.", err=True)
    click.echo(f"From {_origin(found['source'])}. Add --download to save it.", err=True)
    _print_others(found)


def _print_saved(found: views.SavedFileListing, file: Path) -> None:
    what = f"{found['entry']['path']} from {_origin(found['source'])}"
    click.echo(f"Saved {what} to {shlex.quote(str(file))}", err=True)
    _print_others(found)


def _print_others(found: views.SavedFileListing) -> None:
    """Print the other archives and configuration backups that have a version of the path."""
    for other in found["others"]:
        entry = other["entry"]
        name = _name(other["source"])
        what = f"{entry['files']} files there" if entry["type"] == "folder" else "another version"
        click.echo(f"{_origin(other['source'])} has {what} ({size(entry['size'])}): --from {name}", err=True)


def _print_changes(found: views.SavedFileChanges) -> None:
    """Print the diff between two saved versions of a file, or that there is no earlier version."""
    if found["against"] is None:
        click.echo(f"There is no version before {_origin(found['source'])} to compare with.", err=True)
        return
    click.echo(f"From {_origin(found['against'])} to {_origin(found['source'])}:", err=True)
    click.echo("\n".join(found["differences"]) or "No changes.")
    click.echo(found["diff"], nl=False)


def _download(
    client: Client, host: str, api: str, found: views.SavedFileListing, to: str, yes: bool
) -> Path | None:
    """Download a saved file, or a folder as tar.gz, to `to`. Returns the local path, or None for stdout.

    It asks before it overwrites a file. The file gets its name only when it is complete.
    """
    entry = found["entry"]
    source = found["source"]["name"]

    def receive(target: IO[bytes]) -> None:
        """Stream the download into `target`. Raises `Unreachable` if it is incomplete."""
        try:
            with client.stream(f"{api}/download", VERIFY_SECONDS, path=entry["path"], source=source) as got:
                target.writelines(got.iter_bytes())
        except Unreachable as exc:
            raise Unreachable(f"The download is incomplete. {exc.message}") from exc

    if to == "-":
        if sys.stdout.isatty():
            raise WrongUse("The file could control the terminal. Use a pipe, such as `--to - | less`")
        receive(sys.stdout.buffer)
        return None
    file = Path(to)
    command = ["host", "files", host, entry["path"], "--from", _name(found["source"]), "--to"]
    try:
        if file.is_dir() or to.endswith("/"):
            name = Path(entry["name"] or _name(found["source"])).name
            suffix = "" if entry["type"] == "file" else ".tar.gz"
            file /= name + suffix
        if exists(file) and not file.is_file():
            raise WrongUse(f"{file} is not a regular file. Choose another name with --to")
        if existed := os.path.lexists(file):
            confirm(f"{file} exists. Overwrite it?", yes)
        # Here, `-` is the name of a file.
        with writing(file.absolute() if file == STDOUT else file, command) as target:
            receive(target)
            if not existed and os.path.lexists(file):
                confirm(f"{file} was created meanwhile. Overwrite it?", yes)
    except OSError as exc:
        raise cannot_write(file, exc, command) from exc
    return file
