"""All commands except `serve`. The man page and the completion are generated from these definitions.

Modules of commands import only what `provd --help` needs: the HTTP client, rich and the daemon's code are
imported by the functions that use them.
"""

from collections.abc import Sequence
from pathlib import Path

import click
from click.shell_completion import get_completion_class

from provd import __version__
from provd.cli.access import session, sign_in, token
from provd.cli.backup import backup, restore
from provd.cli.client import Client
from provd.cli.cluster import cluster
from provd.cli.doctor import check_config, doctor, report
from provd.cli.errors import EXIT_INTERRUPTED, Blocked, Failed, WrongUse
from provd.cli.hosts import host, preflight
from provd.cli.hosts_file import apply, export
from provd.cli.images import image
from provd.cli.login import login, logout
from provd.cli.machines import machine
from provd.cli.members.files import files
from provd.cli.members.leftovers import leftovers, repair
from provd.cli.members.replace import COMMANDS as REPLACEMENT
from provd.cli.members.schedule import schedule
from provd.cli.members.snapshots import snapshots
from provd.cli.members.updates import (
    maintenance,
    restart_cluster,
    restart_host,
    update_cluster,
    update_host,
    updates,
)
from provd.cli.onboarding.accounts import account
from provd.cli.onboarding.connect import connect, disconnect, import_members
from provd.cli.onboarding.inspection import inspect, install
from provd.cli.onboarding.recovery import recovery
from provd.cli.onboarding.selftest import selftest
from provd.cli.onboarding.settings import settings
from provd.cli.onboarding.setup import setup
from provd.cli.operations import operation
from provd.cli.output import print_checks
from provd.cli.power import boot_once, power, trust_bmc
from provd.cli.status import status
from provd.cli.system_disks import disks
from provd.cli.wipe import certificate, wipe
from provd.deprecated import commands as deprecated_commands
from provd.domain.errors import ConfigError, ProvdError, leaves_of

OLD_NAMES = {
    "protect": host.commands["protect"],
    "unprotect": host.commands["unprotect"],
    "rehearse": preflight,
}


class Commands(click.Group):
    def list_commands(self, context: click.Context) -> list[str]:
        """In the order of their definition."""
        return list(self.commands)

    def get_command(self, context: click.Context, name: str) -> click.Command | None:
        return super().get_command(context, name) or OLD_NAMES.get(name)


@click.group(cls=Commands, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(__version__, message="provd %(version)s")
@click.option(
    "--server",
    envvar="PROVD_SERVER",
    metavar="URL",
    help="Use the provd at this URL or Unix socket. Default: the last `provd login`, or this machine.",
)
@click.option(
    "--config",
    envvar="PROVD_CONFIG",
    type=click.Path(path_type=Path),
    metavar="FILE",
    help="Use the provd on this machine with this configuration.",
)
@click.pass_context
def provd(context: click.Context, server: str | None, config: Path | None) -> None:
    """Install and rebuild the machines of a Proxmox VE homelab."""
    context.obj = Client(server, config)


def use_config(context: click.Context, _option: click.Parameter, file: Path | None) -> None:
    if file is not None:
        context.obj = Client(config=file)


def accept_config(command: click.Command) -> None:
    """Accept the global option `--config` after the command, too."""
    if isinstance(command, click.Group):
        for inner in command.commands.values():
            accept_config(inner)
    else:
        path = click.Path(path_type=Path)
        command.params.append(
            click.Option(["--config"], type=path, callback=use_config, expose_value=False, hidden=True)
        )


@click.command()
@click.pass_obj
def serve(client: Client) -> None:
    """Run the daemon."""
    # Only after global options. Otherwise `main` runs it without importing this module.
    from provd.cli.serve import serve

    raise click.exceptions.Exit(serve(["--config", str(client.config_file)] if client.config_file else []))


@click.command()
@click.argument("shell", type=click.Choice(["bash", "zsh", "fish"]))
def completion(shell: str) -> None:
    """Print the completion for a shell.

    For bash: provd completion bash > /usr/share/bash-completion/completions/provd
    """
    kind = get_completion_class(shell)
    assert kind is not None
    click.echo(kind(provd, {}, "provd", "_PROVD_COMPLETE").source())


@click.command("man-page")
def man_page() -> None:
    """Print the manual page."""
    from provd.cli.man_page import render

    click.echo(render(provd), nl=False)


for command in (
    power,
    boot_once,
    trust_bmc,
    wipe,
    leftovers,
    repair,
    *REPLACEMENT,
    snapshots,
    files,
    update_host,
    restart_host,
    maintenance,
):
    host.add_command(command)
for command in (inspect, install):
    host.add_command(command)
for command in (connect, disconnect, import_members, schedule):
    cluster.add_command(command)
cluster.add_command(update_cluster)
cluster.add_command(restart_cluster)
cluster.add_command(updates)
operation.add_command(certificate)
operation.add_command(disks)

for command in (
    status,
    host,
    preflight,
    apply,
    export,
    operation,
    machine,
    image,
    selftest,
    cluster,
    settings,
    doctor,
    report,
    login,
    logout,
    sign_in,
    account,
    session,
    token,
    recovery,
    backup,
    restore,
    check_config,
    setup,
    serve,
    completion,
    man_page,
):
    provd.add_command(command)
    accept_config(command)
deprecated_commands.install(provd)


def run(arguments: Sequence[str]) -> int:
    """The exit code. `deploy/docs/command-line.md` lists all."""
    errors: Sequence[Exception] = ()
    try:
        return _run(arguments)
    except* (ProvdError, OSError) as group:  # of commands that work without a running daemon
        errors = leaves_of(group)
    for error in errors:
        click.echo(f"Error: {sentence_of(error)}", err=True)
    return WrongUse.exit_code if any(isinstance(one, ConfigError) for one in errors) else Failed.exit_code


def sentence_of(error: Exception) -> str:
    if isinstance(error, OSError) and error.filename:
        return f"{error.filename}: {error.strerror}"
    return str(error)


def _run(arguments: Sequence[str]) -> int:
    try:
        code = provd.main(list(arguments), prog_name="provd", standalone_mode=False)
        return code if isinstance(code, int) else 0
    except click.Abort:
        click.echo("Aborted", err=True)
        return EXIT_INTERRUPTED
    except click.ClickException as exc:
        if isinstance(exc, Blocked):
            print_checks([check for check in exc.checks if check["result"] != "ok"], err=True)
        exc.show()
        return exc.exit_code
