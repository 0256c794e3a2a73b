"""The homelab that the manual's examples use."""

from contextlib import asynccontextmanager
from pathlib import Path

from scenarios.cases.building import build_case
from scenarios.cases.case_file import read_case
from scenarios.cases.terminal import Terminal

HOMELAB = read_case(Path(__file__).with_name("homelabs") / "three-nodes.yaml")


@asynccontextmanager
async def connected(tmp_path, case=HOMELAB):
    async with build_case(tmp_path, case) as site:
        terminal = Terminal(site)
        await terminal.connect()
        yield terminal
