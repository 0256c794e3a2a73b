"""Finds failures in the logs of a lab, so that nobody waits for a machine that cannot continue."""

import re
from collections.abc import Iterator

import trio

from deploy.lab.vm_lab.vm_lab import VmLab

_FAILED_OPERATION = re.compile(r"^error \S+ op \d+: .* failed: .*\n", re.MULTILINE)
_LAST_WORDS = ("Kernel panic", "waits for input at its console", "system: could not start")


async def raise_first_failure(vm_lab: VmLab, expected: str | None = None) -> None:
    """Run until something fails, then raise RuntimeError. Ignores failures with the text `expected`."""
    while True:
        for failure in _failures(vm_lab):
            if expected is None or expected not in failure:
                raise RuntimeError(failure.strip())
        await trio.sleep(2)


def _failures(vm_lab: VmLab) -> Iterator[str]:
    yield from _FAILED_OPERATION.findall(vm_lab.log.read_text(errors="replace"))
    for machine in vm_lab.machines:
        for line in machine.console.splitlines():
            if any(words in line for words in _LAST_WORDS):
                yield f"{machine.name}: {line}"
        if machine.has_crashed:
            yield f"the QEMU or virtiofsd of {machine.name} has crashed: {machine.log.read_text()}"
