"""`python -m deploy.lab.vm_lab DIRECTORY`: a rebuild with real firmware in a virtual machine.

Imports a small replacement for the Proxmox ISO, registers one machine, starts its rebuild and powers it on.
"""

import argparse
import os
import secrets
import shutil
import signal
import sys
import time
from pathlib import Path

import httpx
import trio

from deploy.lab.vm_guest.packages import CannotFetch
from deploy.lab.vm_lab.machine import Firmware
from deploy.lab.vm_lab.vm_lab import VmLab, open_vm_lab
from provd.domain.errors import flatten_errors

WHOLE = (Firmware.UEFI, Firmware.UEFI_HTTP, Firmware.SECURE_BOOT, Firmware.BIOS)
"""Firmware with which a rebuild completes."""
DEADLINE_SECONDS = 15 * 60.0
"""For one rebuild, which takes about three minutes with software emulation on two old cores."""


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/try --vm", description=__doc__)
    parser.add_argument("directory", type=Path, help="directory for all files")
    parser.add_argument("--port", type=int, default=8080, help="port of the dashboard on 127.0.0.1")
    parser.add_argument("--firmware", type=Firmware, choices=WHOLE, default=Firmware.UEFI)
    parser.add_argument("--once", action="store_true", help="exit when the host is ready or has failed")
    options = parser.parse_args()
    options.directory = options.directory.resolve()
    options.directory.mkdir(parents=True, exist_ok=True)
    status = 1
    try:
        status = trio.run(show, options)
    except* (RuntimeError, OSError, httpx.HTTPError, CannotFetch) as group:
        say(f"stopped: {flatten_errors(group)[0]}")
    return status


async def show(options: argparse.Namespace) -> int:
    """Returns the exit status. SIGTERM and SIGINT stop all started processes."""
    with trio.open_signal_receiver(signal.SIGINT, signal.SIGTERM) as signals:
        async with trio.open_nursery() as nursery:
            status = 130

            async def interrupted() -> None:
                async for _ in signals:
                    say("stopping")
                    nursery.cancel_scope.cancel(reason="interrupted")
                    return

            nursery.start_soon(interrupted)
            token = os.environ.get("PROVD_API_TOKEN") or f"provd_{secrets.token_urlsafe(32)}"
            async with open_vm_lab(options.directory, port=options.port, token=token) as vm_lab:
                status = await one_rebuild(vm_lab, options.firmware)
                if not options.once:
                    say("the lab keeps running. Press Ctrl-C to stop it")
                    await trio.sleep_forever()
            nursery.cancel_scope.cancel(reason="done")
    return status


async def one_rebuild(vm_lab: VmLab, firmware: Firmware) -> int:
    say("importing a replacement for the Proxmox ISO")
    await vm_lab.import_stand_in()
    await vm_lab.start_provd()
    say(f"dashboard, with a one-time sign-in link: {await vm_lab.sign_in_link()}")
    machine = vm_lab.add_machine(firmware)
    host = await vm_lab.register(machine)
    operation = await vm_lab.rebuild(host)
    say(f"{host['hostname']} ({machine.mac}, {firmware}) is powered on")
    say(f"its console: {machine.directory}/console.log")
    await machine.power_on()
    async with trio.open_nursery() as nursery:
        nursery.start_soon(follow, vm_lab, host)
        with trio.move_on_after(DEADLINE_SECONDS) as time_limit:
            operation = await vm_lab.until_over(operation)
        nursery.cancel_scope.cancel(reason="over")
    if time_limit.cancelled_caught:
        say(f"not ready after {DEADLINE_SECONDS / 60:.0f} minutes. Last console output:")
    elif operation["outcome"] == "done":
        say(f"{host['hostname']} is ready")
        return 0
    else:
        say(f"{operation['outcome']}: {operation['detail']}. Last console output:")
    print(machine.console[-3000:], file=sys.stderr)
    return 1


async def follow(vm_lab: VmLab, host: dict[str, object]) -> None:
    """Print new activity rows of the host."""
    seen = 0
    while True:
        for line in await vm_lab.activity(host):
            if line["id"] > seen:
                seen = line["id"]
                say(line["message"])
        await trio.sleep(1)


def say(line: str) -> None:
    print(f"{time.strftime('%H:%M:%S')}  {line}", flush=True)


if __name__ == "__main__":
    shutil.which("qemu-system-x86_64") or sys.exit(
        "qemu-system-x86_64 is missing: apt install qemu-system-x86"
    )
    sys.exit(main())
