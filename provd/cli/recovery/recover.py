"""`provd host recover`: runs the operations that lead from a dead node to all its guests at home."""

import shlex

import click

from provd.cli.client import Client, chosen_fields
from provd.cli.confirmation import verbose_option
from provd.cli.consents import (
    all_nodes_option,
    lower_votes_option,
    old_system_option,
)
from provd.cli.errors import Blocked
from provd.cli.output import COMMAND_OF_FLAG, can_ask, host_argument, in_words_of_command, operation_options
from provd.cli.provisioning.manual_install import fingerprint_option
from provd.cli.provisioning.restore_preview import untested_option
from provd.cli.recovery import replace, rescue
from provd.cli.recovery.recovery_run import (
    Recovery,
)


@click.command()
@host_argument
@old_system_option
@all_nodes_option
@lower_votes_option
@click.option(
    "--accept-missing",
    is_flag=True,
    help="With --yes, also rescue or start guests without a disk, a device, or data that their backup lacks. "
    "Also replace the node although only its old system has a part of a guest's data.",
)
@click.option(
    "--abandon-guest",
    "abandoned",
    type=int,
    multiple=True,
    metavar="VMID",
    help="With --yes, replace the node although only its old system has this guest's data. Can be repeated.",
)
@rescue.old_backup_option
@rescue.discard_option
@untested_option
@click.option(
    "--new-root-password", is_flag=True, help="Root gets the password for new hosts, not its old one."
)
@replace.mac_option
@replace.onto_option
@fingerprint_option
@replace.new_system_password_option
@verbose_option
@operation_options
@click.pass_obj
def recover(
    client: Client,
    /,
    host: str,
    accept_missing: bool,
    abandoned: tuple[int, ...],
    accept_old_backup: bool,
    discard_old_data: bool,
    new_root_password: bool,
    mac: str | None,
    onto: str | None,
    fingerprint: str | None,
    password: str | None,
    verbose: bool,
    dry_run: bool,
    waits: bool,
    yes: bool,
    **consents: object,
) -> None:
    """Bring a dead node and all its guests back.

    It runs the guests on the other nodes, installs the node on a new disk or machine, restores the other
    guests, and returns them all. It shows each plan and asks first. You can stop between two steps: the same
    command goes on with the next one.

    The replacement locks the old system out of the cluster. With --yes, it stops before that with exit code 3
    if only the old system has the data of a guest that is not expendable.

    In a script, it starts only the next step, or all of them with --wait. The exit code is 1 if a guest still
    waits for a restore or a return at the end, unless it is lost and marked as expendable. Guests that HA has
    moved stay where they are. If the node was only off, it starts its guests by their own "Start at boot".
    """
    replace.check_way(onto, fingerprint, for_pxe=mac is not None)
    found = client.host(host)
    click.get_current_context().meta[COMMAND_OF_FLAG] = _flags_of_steps(found["hostname"], mac, onto)
    recovery = Recovery(
        client=client,
        name=found["hostname"],
        path=f"/api/hosts/{found['id']}",
        consents=chosen_fields(consents),
        accept_missing=accept_missing,
        abandoned=abandoned,
        accepts_old_backup=accept_old_backup,
        discards_old_data=discard_old_data,
        keeps_password=not new_root_password,
        mac=mac,
        onto=onto,
        fingerprint=fingerprint,
        password=password,
        verbose=verbose,
        dry_run=dry_run,
        waits=waits or can_ask(yes),
        yes=yes,
    )
    try:
        recovery.run()
    except Blocked as refusal:  # It is printed after the command has ended.
        checks = [check | {"advice": in_words_of_command(check["advice"])} for check in refusal.checks]
        raise Blocked(in_words_of_command(refusal.message), checks) from refusal


def _flags_of_steps(name: str, mac: str | None, onto: str | None) -> dict[str, str]:
    """Return the flags that only the command of a single step has, each with that command."""
    own = {flag for option in recover.params for flag in option.opts}
    machine = ["--mac", mac] if mac else ["--onto", onto] if onto else []
    lines = {rescue.rescue: ["rescue", name], replace.replace: ["replace", name, *machine]}
    return {
        flag: f"provd host {shlex.join(words)}"
        for command, words in lines.items()
        for option in command.params
        for flag in option.opts
        if flag not in own
    }
