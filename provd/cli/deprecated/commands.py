"""Deprecated behaviour of commands, and notices for scripts where it has changed."""

import os
import sys
from collections.abc import Callable
from functools import partial

import click

from provd.cli.client import DEFAULT_CONFIG, DEFAULT_STATE, Client
from provd.cli.errors import Blocked
from provd.cli.tree.grouped_help import REHEARSAL

Callback = Callable[..., None]

DEFAULT_DATABASE = DEFAULT_STATE / "provd.db"
"""The database that marks an installation without a configuration file."""


def wrap(command: click.Command, path: str) -> None:
    """Wrap a command's callback with the deprecated behaviour that applies to it, if there is any.

    `path` has the words of the command, such as `token list`.
    """

    def add(wrapper: Callback, *paths: str) -> None:
        """Put `wrapper` around the callback if the command is one of `paths`."""
        if path in paths:
            command.callback = partial(wrapper, command.callback)

    add(_without_daemon, "token create", "token list", "token revoke")
    add(_without_daemon, "image list", "image verify", "image default", "image remove")
    add(_without_daemon, "cluster check", "cluster forget", "preflight")
    add(_ask_only_on_terminal, "image remove")
    add(_explain_exit_code, "doctor", "preflight", "cluster check")
    add(_explain_rehearse, "preflight")


def _without_daemon(run: Callback, /, **arguments: object) -> None:
    """Run a command, and use `OfflineClient` for it if provd is installed here but not running."""
    context = click.get_current_context()
    client: Client = context.obj
    files = [client.config_file] if client.config_file else [DEFAULT_CONFIG, DEFAULT_DATABASE]
    is_local = not context.find_root().params["server"] and any(os.access(file, os.R_OK) for file in files)
    if is_local and client.is_offline:
        from provd.cli.deprecated.offline_client import OfflineClient

        context.obj = OfflineClient(config=client.config_file)
    run(**arguments)


def _ask_only_on_terminal(run: Callback, /, yes: bool, **arguments: object) -> None:
    """Run a command, and assume `--yes` with a deprecation notice if there is no terminal to ask on."""
    if not yes and not sys.stdin.isatty():
        click.echo("Deprecated: scripts should confirm this with --yes", err=True)
        yes = True
    run(yes=yes, **arguments)


def _explain_rehearse(run: Callback, /, **arguments: object) -> None:
    """Run `preflight`. Under its old name `rehearse`, first say that this is no rehearsal."""
    if click.get_current_context().info_name == "rehearse":
        click.echo(f"This is `provd preflight`, which boots nothing. To rehearse, use {REHEARSAL}", err=True)
    run(**arguments)


def _explain_exit_code(run: Callback, /, **arguments: object) -> None:
    """Run a command. If it exits with 3, tell a script for provd 0.1 that this code was 1 there."""
    try:
        run(**arguments)
    except click.exceptions.Exit as exc:
        if exc.exit_code == Blocked.exit_code and _is_script_for_first_release():
            click.echo("A check found a problem: the exit code is 3. In provd 0.1 it was 1", err=True)
        raise


def _is_script_for_first_release() -> bool:
    """Whether the command line uses `rehearse` or `--json`, which only provd 0.1 has documented."""
    return click.get_current_context().info_name == "rehearse" or "--json" in sys.argv
