"""All commands. The man page and the completion are generated from these definitions.

A command's module is imported when the command is used. It imports rich and the daemon's code lazily.
"""

from collections.abc import Mapping, Sequence
from inspect import cleandoc
from pathlib import Path
from pkgutil import resolve_name

import click
lazy from click.shell_completion import get_completion_class

from provd import __version__
from provd.cli.client import Client
from provd.cli.errors import EXIT_INTERRUPTED, Blocked, Failed, WrongUse
from provd.cli.output import print_checks
from provd.cli.tree.grouped_help import RootGroup, show_all_commands
from provd.cli.tree.lazy import LazyCommands
from provd.domain.errors import ConfigError, ProvdError, flatten_errors
from provd.system.installation import in_docker
lazy from provd.cli.man_page import render
lazy from provd.cli.serve import serve as run_daemon

SOURCES = {
    "status": "monitoring.status:status",
    "attention": "monitoring.attention:attention",
    "host": "hosts.hosts:host",
    "host edit": "hosts.edit:edit",
    "host hardware": "hosts.hardware:hardware",
    "host inventory": "hosts.inventory:inventory",
    "host apply-profile": "hosts.profile:apply_profile",
    "host inspect": "provisioning.add:inspect",
    "host install": "provisioning.add:install",
    "host sheet": "provisioning.manual_install:sheet",
    "host join": "provisioning.join:join",
    "host rebuild": "provisioning.rebuild:rebuild",
    "host update": "updates.update:update_host",
    "host restart": "updates.update:restart_host",
    "host move": "recovery.move:move",
    "host maintenance": "updates.update:maintenance",
    "host recover": "recovery.recover:recover",
    "host rescue": "recovery.rescue:rescue",
    "host return": "recovery.failback:return_guests",
    "host volumes": "recovery.failback:volumes",
    "host replace": "recovery.replace:replace",
    "host guests": "recovery.guests:guests",
    "host files": "host_os.saved_files:files",
    "host saved-settings": "host_os.config_backup:snapshots",
    "host unfinished": "unfinished_steps:leftovers",
    "host repair": "unfinished_steps:repair",
    "host retry": "unfinished_steps:retry",
    "host power": "baremetal.power:power",
    "host boot-once": "baremetal.power:boot_once",
    "host trust-bmc": "baremetal.power:trust_bmc",
    "host erase": "provisioning.wipe:wipe",
    "host remove": "provisioning.remove:remove",
    "preflight": "provisioning.rebuild:preflight",
    "apply": "hosts.file:apply",
    "export": "hosts.file:export",
    "operation": "operations:operation",
    "operation certificate": "provisioning.wipe:certificate",
    "operation disks": "provisioning.system_disks:disks",
    "machine": "baremetal.discovered:machine",
    "image": "baremetal.images:image",
    "selftest": "provisioning.selftest:selftest",
    "cluster": "cluster.cluster:cluster",
    "cluster status": "cluster.status:cluster_status",
    "cluster connect": "cluster.connect:connect",
    "cluster disconnect": "cluster.connect:disconnect",
    "cluster import": "cluster.connect:import_members",
    "cluster updates": "updates.update:updates",
    "cluster history": "updates.history:history",
    "cluster update": "updates.update:update_cluster",
    "cluster restart": "updates.update:restart_cluster",
    "cluster servers": "cluster.infrastructure_guests:servers",
    "cluster schedule": "updates.schedule:schedule",
    "settings": "admin.settings:settings",
    "doctor": "admin.doctor:doctor",
    "manual": "admin.manual:manual",
    "report": "admin.doctor:report",
    "login": "admin.login:login",
    "logout": "admin.login:logout",
    "sign-in": "admin.access:sign_in",
    "account": "admin.accounts:account",
    "session": "admin.access:session",
    "token": "admin.access:token",
    "recovery": "admin.self_backup:recovery",
    "recovery check": "recovery.forecast:check",
    "recovery expendable": "recovery.forecast:expendable",
    "recovery sheet": "recovery.runbook:sheet",
    "backup": "admin.database_dump:backup",
    "restore": "admin.database_dump:restore",
    "check-config": "admin.doctor:check_config",
    "setup": "admin.setup:setup",
}
"""The commands that are not defined together with their group, as `module:name` in provd.cli."""

NEVER_GUESSED = {
    *("erase", "remove", "rebuild", "install", "create", "replace", "restore", "reset"),
    *("revoke", "forget", "disconnect", "--force", "--erase", "--erase-too", "--replace"),
    *("--remove", "--delete", "--destroy", "--purge", "--give-up", "--abandon-guest", "--discard-old-data"),
}
"""The commands and options that destroy something. click must not propose them for a word that is similar."""


@click.group(
    cls=RootGroup,
    context_settings={"help_option_names": ["-h", "--help"]},
)
@click.version_option(__version__, message="provd %(version)s")
@click.option(
    "--help-all",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=show_all_commands,
    help="List more commands by task, and exit.",
)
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
    """Install, update and recover the nodes of a Proxmox VE cluster."""
    context.obj = Client(server, config)


def use_config(context: click.Context, _option: click.Parameter, file: Path | None) -> None:
    """Handle `--config` after a command's name: replace the client with one that uses this file."""
    if file is not None:
        context.obj = Client(config=file)


@provd.command()
@click.pass_obj
def serve(client: Client) -> None:
    """Run the daemon."""
    # Only after global options. Otherwise `main` runs it without importing this module.
    raise click.exceptions.Exit(
        run_daemon(["--config", str(client.config_file)] if client.config_file else [])
    )


@provd.command()
@click.argument("shell", type=click.Choice(["bash", "zsh", "fish"]))
def completion(shell: str) -> None:
    """Print the completion for a shell.

    For bash: provd completion bash > /usr/share/bash-completion/completions/provd
    """
    kind = get_completion_class(shell)
    assert kind is not None
    click.echo(kind(provd, {}, "provd", "_PROVD_COMPLETE").source())


@provd.command("man-page")
def man_page() -> None:
    """Print the manual page."""
    click.echo(render(provd), nl=False)


def find(path: str) -> click.Command:
    """Return the command with this path, such as `host list`."""
    command: click.Command = provd
    for word in path.split():
        assert isinstance(command, click.Group)
        command = command.commands[word]
    return command


def _names_in(group: str, paths: Mapping[str, str]) -> list[str]:
    """Return the last word of each command path that is directly in `group`."""
    return [path.rpartition(" ")[2] for path in paths if path.rpartition(" ")[0] == group]


def _add_subcommands(group: click.Group, path: str) -> None:
    """Add the commands of other modules to a group. Each is loaded at its first use."""
    own = group.commands

    def load(name: str) -> click.Command:
        """Import and prepare the group's command `name`."""
        inner = f"{path} {name}".lstrip()
        command: click.Command = own.get(name) or resolve_name(f"provd.cli.{SOURCES[inner]}")
        _prepare(command, inner)
        return command

    group.commands = LazyCommands([*_names_in(path, SOURCES), *own], load)


def _prepare(command: click.Command, path: str) -> None:
    """Complete a command that was just loaded, and set its short help.

    A group gets its subcommands. Any other command gets a hidden `--config`.
    """
    # Lists show the whole first paragraph. click would cut it off.
    command.short_help = " ".join(cleandoc(command.help or "").partition("\n\n")[0].split())
    if isinstance(command, click.Group):
        _add_subcommands(command, path)
        return
    # The global option also works after the command.
    file = click.Path(path_type=Path)
    command.params.append(
        click.Option(["--config"], type=file, callback=use_config, expose_value=False, hidden=True)
    )


_add_subcommands(provd, "")


def run(arguments: Sequence[str]) -> int:
    """Run a command line, print its errors, and return the exit code.

    `deploy/docs/command-line.md` lists the codes.
    """
    errors: Sequence[Exception] = ()
    try:
        return _run(arguments)
    except* (ProvdError, OSError) as group:  # of commands that work without a running daemon
        errors = flatten_errors(group)
    for error in errors:
        click.echo(f"Error: {error_message(error)}", err=True)
    return WrongUse.exit_code if any(isinstance(error, ConfigError) for error in errors) else Failed.exit_code


def error_message(error: Exception) -> str:
    """Return the message of an error. That of an `OSError` begins with the file name, if it has one."""
    if isinstance(error, OSError) and error.filename:
        return f"{error.filename}: {error.strerror}"
    return str(error)


def _run(arguments: Sequence[str]) -> int:
    """Run the command via click, print its errors and checks that did not pass, and return the exit code."""
    try:
        code = provd.main(list(arguments), prog_name="provd", standalone_mode=False)
        return code if isinstance(code, int) else 0
    except click.Abort:
        click.echo("Aborted", err=True)
        return EXIT_INTERRUPTED
    except click.ClickException as exc:
        if isinstance(exc, Blocked):
            print_checks([check for check in exc.checks if check["result"] != "ok"], err=True)
        if guesses := getattr(exc, "possibilities", None):  # for an unknown command or option
            guesses[:] = [guess for guess in guesses if guess not in NEVER_GUESSED]
        exc.show()
        parameter = exc.param if type(exc) is click.BadParameter else None
        if parameter and isinstance(parameter.type, click.File | click.Path) and in_docker():
            click.echo("The container does not see your files. See `provd manual docker`", err=True)
        return exc.exit_code
