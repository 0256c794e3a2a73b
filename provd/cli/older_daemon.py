"""Explains the errors of a command whose daemon is of an older release."""

import re
from collections.abc import Callable

import click

from provd import __version__
from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed

_UNKNOWN_ROUTE = re.compile("The requested URL was not found|The method is not allowed")
_UNKNOWN_NAME = re.compile("is not a key that provd knows|is not a query parameter")


def explaining_older_daemon(run: Callable[..., object], /, **arguments: object) -> object:
    """Run a command. If an older daemon lacks a route, a key or a field of a reply, say that it is older."""
    client: Client = click.get_current_context().obj
    try:
        return run(**arguments)
    except KeyError as exc:
        if notice := _notice(client):
            raise Failed(f"{notice} Its reply lacks {exc}.") from exc
        raise
    except click.ClickException as exc:
        if _UNKNOWN_ROUTE.match(exc.message) and (notice := _notice(client)):
            raise Failed(notice) from exc
        if _UNKNOWN_NAME.search(exc.message) and (notice := _notice(client)):
            raise type(exc)(f"{notice} It has answered: {exc.message}") from exc
        raise


def _notice(client: Client) -> str:
    """Return the sentences that say that the daemon is older. Empty if it is not, or does not answer."""
    try:
        running = client.get("/api/status", returns=views.StatusView)["version"]
    except click.ClickException:
        return ""
    if _release(running) >= _release(__version__):
        return ""
    older = f"The running provd ({running}) is older than this command ({__version__})"
    return f"{older}. Upgrade and restart it."


def _release(version: str) -> list[int]:
    return [int(number) for number in re.findall("[0-9]+", version)[:3]]
