"""Runs commands of the CLI against an app in this process."""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from functools import partial

import click
import trio
from click.testing import CliRunner, Result

from provd.cli.client import Client
from provd.parts import Parts
from provd.web.app import create_app
from provd.web.http import auth, server


@asynccontextmanager
async def open_commands(parts: Parts) -> AsyncIterator[Callable[..., Awaitable[Result]]]:
    token = await auth.create_token(parts.app_state, "commands", by="a test")
    async with trio.open_nursery() as nursery:
        [(_, port)] = await nursery.start(server.serve, create_app(parts), [server.listen("127.0.0.1:0")])
        client = Client.at(f"http://127.0.0.1:{port}", token.reveal(), "")

        async def run(command: click.Command, *words: str) -> Result:
            invoke = partial(CliRunner().invoke, command, words, obj=client, catch_exceptions=False)
            return await trio.to_thread.run_sync(invoke)

        yield run
        nursery.cancel_scope.cancel()
