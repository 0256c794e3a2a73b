"""Charges the simulated clock with what real nodes need to start Proxmox's Perl programs, and to answer."""

import re
from collections import defaultdict
from contextlib import contextmanager
from math import inf
from typing import NamedTuple
from unittest.mock import patch

import trio

from support.simulator import network, ssh

START_SECONDS = 1.75
"""A start takes one of its node's cores meanwhile."""
CORES = 4
LOGIN_SECONDS = 0.3
REQUEST_SECONDS = 0.03
BOOT_SECONDS = 15
"""From the start of sshd to that of pveproxy."""
IN_PERL = frozenset(
    {"ha-manager", "pct", "pveceph", "pvecm", "pvesh", "pvesm", "pvesr", "pveum", "qm", "qmrestore", "vzdump"}
)


class Start(NamedTuple):
    begin: float
    end: float
    root: str
    words: tuple[str, ...]


def in_series(starts):
    """Return the most starts of which no two overlap."""
    count = 0
    free_at = -inf
    for start in sorted(starts, key=lambda start: start.end):
        if start.begin >= free_at:
            count += 1
            free_at = start.end
    return count


def _loads_proxmox(program, words):
    return program in IN_PERL or (program == "perl" and re.search("(use |-M)PVE::", " ".join(words)))


@contextmanager
def charged(simulation):
    """Yield the list of the starts in this block."""
    starts = []
    cores = defaultdict(lambda: [-inf] * CORES)
    programs = simulation.programs

    def main(root, program, *words, real=programs._main):
        if _loads_proxmox(program, words):
            now = simulation.clock.current_time()
            cores[root].sort()
            end = cores[root][0] = max(now, cores[root][0]) + START_SECONDS
            starts.append(Start(end - START_SECONDS, end, str(root), (program, *words)))
            programs.sleep(end - now)
        return real(root, program, *words)

    with (
        patch.object(programs, "_main", main),
        patch.object(ssh, "LOGIN_SECONDS", LOGIN_SECONDS - 2 * ssh.ROUND_TRIP_SECONDS),
        patch.object(network, "REQUEST_SECONDS", REQUEST_SECONDS),
    ):
        yield starts


@contextmanager
def slowed(simulation, machine, times, *, listing_seconds=0):
    """One machine needs `times` as long as a real node for each start, login and request, and for its boot.

    Its `pvesm status` takes `listing_seconds` more.
    """
    programs = simulation.programs
    cores = [-inf] * CORES
    real_costs = {ssh.LOGIN_SECONDS: LOGIN_SECONDS, network.REQUEST_SECONDS: REQUEST_SECONDS}

    def main(root, program, *words, real=programs._main):
        if str(root) == str(machine.root) and _loads_proxmox(program, words):
            now = simulation.clock.current_time()
            cores.sort()
            end = cores[0] = max(now, cores[0]) + times * START_SECONDS
            programs.sleep(
                end - now + (listing_seconds if (program, *words[:1]) == ("pvesm", "status") else 0)
            )
        return real(root, program, *words)

    async def delay(seconds, subject, real=simulation.delay):
        await real(times * real_costs.get(seconds, seconds) if subject == machine.ip else seconds, subject)

    async def before_pveproxy(real=machine.before_pveproxy):
        await trio.sleep(times * BOOT_SECONDS)
        await real()

    with (
        patch.object(programs, "_main", main),
        patch.object(simulation, "delay", delay),
        patch.object(machine, "before_pveproxy", before_pveproxy),
    ):
        yield
