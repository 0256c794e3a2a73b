"""`provd recovery check --ssh`: the forecast without an installed provd."""

import json
import logging
import signal
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import click
import trio

from provd.cli import views
from provd.cli.errors import WrongUse
from provd.cli.output_file import STDOUT, writing
from provd.domain.errors import NotFound, flatten_errors
from provd.first_look.advice import INSTALLING_ADDS
from provd.first_look.look import FirstLook, take_first_look
from provd.first_look.page import render_page
from provd.web.recovery.forecast_views import forecast_view

__all__ = ["INSTALLING_ADDS", "look_over_ssh"]


def look_over_ssh(
    destination: str, host: str | None, html: Path | None, *, verbose: bool
) -> views.RecoveryForecastView:
    """Take a first look, write its page to `html`, and return the forecast as the API has it."""
    if not destination or destination.startswith("-"):
        raise WrongUse("--ssh needs a login as ssh takes it, like root@pve1")
    if html == STDOUT:
        raise WrongUse("--html needs the name of a file")
    logging.getLogger("provd").addHandler(logging.NullHandler())  # The result has all that matters.
    with ExitStack() as stack:
        # First, so that a wrong path fails before the look.
        file = stack.enter_context(writing(html, ["recovery", "check", "--html"])) if html else None
        try:
            look = trio.run(partial(_until_signal, destination, host, verbose=verbose))
        except ExceptionGroup as group:
            if isinstance(error := flatten_errors(group)[0], NotFound):
                raise WrongUse(str(error)) from None
            raise
        if file is not None:
            file.write(render_page(look).encode())
    if html:
        click.echo(f"Wrote {html}", err=True)
    found: views.RecoveryForecastView = json.loads(json.dumps(forecast_view(look.forecasts, (), look.gaps)))
    return found


async def _until_signal(destination: str, host: str | None, *, verbose: bool) -> FirstLook:
    """Take the look. A signal ends its commands and deletes its state, and then aborts."""

    def show(command: str) -> None:
        if verbose:
            click.secho(command, dim=True, err=True)

    async def stop_on_signal(*, task_status: trio.TaskStatus[None]) -> None:
        with trio.open_signal_receiver(signal.SIGINT, signal.SIGTERM, signal.SIGHUP) as signals:
            task_status.started()
            await anext(signals)
            nursery.cancel_scope.cancel()

    look = None
    progress = partial(click.echo, err=True)
    async with trio.open_nursery() as nursery:
        await nursery.start(stop_on_signal)
        look = await take_first_look(destination, host, progress=progress, show=show)
        nursery.cancel_scope.cancel()
    if look is None:
        raise click.Abort
    return look
