"""Collects what explains the result of a trial: logs, serial consoles, screenshots and provd's report."""

import os
import shutil
import tempfile
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import trio

from deploy.lab.vm_lab.daemon import Provd
from deploy.lab.vm_lab.iso.errors import EXPECTED
from deploy.lab.vm_lab.iso.lab import IsoLab
from deploy.lab.vm_lab.iso.machine import BlankMachine
from deploy.lab.vm_lab.iso.requirements import TEMPORARY_FILES
from deploy.lab.vm_lab.iso.timeline import Timeline

PART_SECONDS = 90.0

Save = Callable[[Path], Awaitable[None]]


async def collect(lab: IsoLab, timeline: Timeline, parent: Path | None) -> None:
    """Write the evidence into a new directory in `parent`. What is there stays if this is cancelled."""
    with _new_directory(parent or TEMPORARY_FILES) as directory:
        timeline.say("The logs of the last operation and of its installer will be in report.txt.")
        timeline.say(f"Saving logs, serial output and screenshots in {directory}")
        (directory / "terminal.txt").write_text("\n".join(timeline.lines) + "\n")
        logs = {name: lab.provd.directory / name for name in ("provd.log", "dnsmasq.log", "inventory.log")}
        parts: dict[str, Save] = {"report.txt": partial(_save_report, lab.provd)}
        for machine in lab.machines:
            if machine.process is not None:
                logs[f"{machine.name}-serial.log"] = machine.console_file
                logs[f"{machine.name}-qemu.log"] = machine.log
                parts[f"{machine.name}-screen.png"] = machine.save_screen
                parts[f"{machine.name}-journal.log"] = partial(_save_journal, lab, machine)
        for name, log in logs.items():
            if log.exists():
                shutil.copy(log, directory / name)
        async with trio.open_nursery() as nursery:
            for name, save in parts.items():
                nursery.start_soon(_save_or_explain, save, directory / name)


@contextmanager
def _new_directory(parent: Path) -> Iterator[Path]:
    """Create a directory in `parent`. At the end, all that is new belongs to the caller of sudo."""
    new_parents = [path for path in (parent, *parent.parents) if not path.exists()]
    parent.mkdir(parents=True, exist_ok=True)
    directory = Path(tempfile.mkdtemp(prefix="provd-evidence.", dir=parent))
    try:
        yield directory
    finally:
        if "SUDO_UID" in os.environ and "SUDO_GID" in os.environ:
            for path in (*directory.iterdir(), directory, *new_parents):
                os.chown(path, int(os.environ["SUDO_UID"]), int(os.environ["SUDO_GID"]))


async def _save_or_explain(save: Save, file: Path) -> None:
    try:
        with trio.fail_after(PART_SECONDS):
            await save(file)
    except (*EXPECTED, trio.TooSlowError) as error:
        file.with_name(f"{file.name}.missing").write_text(f"{str(error) or 'Timed out'}\n")


async def _save_report(provd: Provd, file: Path) -> None:
    await trio.Path(file).write_text(await provd.provd("report", "--output", "-"))


async def _save_journal(lab: IsoLab, machine: BlankMachine, file: Path) -> None:
    await trio.Path(file).write_text(await lab.node(machine).read("journalctl --boot --no-pager"))
