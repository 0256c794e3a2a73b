"""A virtual machine and this computer use the files of the simulated cluster at the same time."""

import shlex
from contextlib import asynccontextmanager
from subprocess import PIPE

import trio

from components.firmware.rebuilt_machines import assert_rebuilt
from components.firmware.vm_labs import needs_rack, running
from deploy.lab.cluster.locked_file import exclusive, replace_file
from deploy.lab.vm_guest.shared_files import PROJECT, PYTHON
from deploy.lab.vm_lab.machine import Firmware

pytestmark = needs_rack

ANSWER_SECONDS = 180

GUEST = """\
import fcntl, sys
from pathlib import Path
from deploy.lab.cluster.locked_file import exclusive, read_file

path = Path(sys.argv[1])
with path.open("rb", buffering=0) as file:
    input("opened\\n")
    input(f"read {file.readall().decode()}, then {read_file(path).decode()}\\n")

def flock(*arguments, real_flock=fcntl.flock):
    try:
        real_flock(*arguments)
    except BlockingIOError:
        fcntl.flock = real_flock
        print("waiting", flush=True)
        raise

fcntl.flock = flock
with exclusive(path):
    input(f"locked {read_file(path).decode()}\\n")
"""


@asynccontextmanager
async def python_on(rack, address, *arguments):
    """Run Python on a node by SSH, and yield the process."""
    key = rack.directory / "key"
    await trio.run_process(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key])
    replace_file(rack.cluster.pve / "priv/authorized_keys", key.with_suffix(".pub").read_bytes())
    options = ["-Fnone", "-oBatchMode=yes", "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null"]
    python = shlex.join(["env", f"PYTHONPATH={PROJECT}", str(PYTHON), *arguments])
    ssh = rack.lan.inside(rack.lan.server, ["ssh", *options, f"-i{key}", f"root@{address}", python])
    process = await trio.lowlevel.open_process(ssh, stdin=PIPE, stdout=PIPE)
    async with process.stdio:
        try:
            yield process
        finally:
            process.kill()
            with trio.CancelScope(shield=True):
                await process.wait()


async def next_line(process):
    line = b""
    with trio.fail_after(ANSWER_SECONDS):
        while (character := await process.stdout.receive_some(1)) not in (b"\n", b""):
            line += character
    return line.decode()


async def is_locked(path):
    flock = await trio.run_process(["flock", "--nonblock", path.with_suffix(".lock"), "true"], check=False)
    return flock.returncode == 1


async def test_files_are_replaced_and_locked_as_on_one_computer(tmp_path):
    """An open file keeps its content, each side excludes the other, and a power cut releases the lock."""
    async with running(tmp_path) as rack:
        machine = rack.add_machine(Firmware.BIOS)
        host = await rack.register(machine)
        operation = await rack.rebuild(host)
        await machine.power_on()
        await assert_rebuilt(rack, host, operation)
        address = (await rack.host(host))["ip"]
        path = rack.cluster.directory / "shared.txt"
        replace_file(path, b"short")

        async with python_on(rack, address, "-c", GUEST, str(path)) as guest:
            assert await next_line(guest) == "opened"
            replace_file(path, b"much longer")
            await guest.stdin.send_all(b"read\n")
            assert await next_line(guest) == "read short, then much longer"

            with exclusive(path):  # It may await, because no other task takes this lock.
                await guest.stdin.send_all(b"lock\n")
                assert await next_line(guest) == "waiting"
                replace_file(path, b"changed")
            assert await next_line(guest) == "locked changed"
            assert await is_locked(path)

            await machine.power_off()
            assert not await is_locked(path)
