"""Runs a simulated machine for each started guest of the cluster that boots from the network."""

import shutil
from base64 import b64decode
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

import trio
from attrs import define, field

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands.virtual_machines import directory_of
from deploy.lab.cluster.locked_file import read_file
from deploy.lab.cluster.state import Guest
from deploy.lab.cluster.storage.contents import size_of
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.hardware import Disk, Hardware, Nic, lease_of
from deploy.lab.machine.machine import Machine
from deploy.lab.runtime import wait_for_change

POLL_SECONDS = 0.1
ADDRESSES = "127.77.9.{}"


@define(kw_only=True, eq=False)
class Hypervisor:
    cluster: Cluster
    directory: Path
    public_url: str
    ssh_port: int
    say: Callable[[str], None]
    pace: float = 0
    prepare: Callable[[Machine], None] = lambda _: None
    """Tests give the next machine its faults here."""
    started: list[Machine] = field(init=False, factory=list)

    async def serve(self) -> None:
        """Start and stop simulated machines to match the guests that boot, until cancelled."""
        running: dict[tuple[int, str], trio.CancelScope] = {}
        seen = None
        async with trio.open_nursery() as nursery:
            while True:
                if seen != (seen := read_file(self.cluster.document)):
                    # Between two looks, another guest can get the same ID.
                    guests = filter(_boots, self.cluster.read().guests)
                    wanted = {(guest.vmid, guest.config["net0"]): guest for guest in guests}
                    for key in running.keys() - wanted.keys():
                        running.pop(key).cancel()
                    for key in sorted(wanted.keys() - running.keys()):
                        running[key] = trio.CancelScope()
                        nursery.start_soon(_run, self._machine(wanted[key]), running[key])
                await wait_for_change(POLL_SECONDS)

    def _machine(self, guest: Guest) -> Machine:
        ip = ADDRESSES.format(len(self.started) % 250 + 2)
        hardware = _hardware(guest, ip)
        machine = Machine(
            mac=hardware.nics[0].mac,
            ip=ip,
            ssh_port=self.ssh_port,
            directory=self.directory / f"{guest.vmid}-{len(self.started)}",
            public_url=self.public_url,
            cluster_dir=self.cluster.directory,
            hardware=hardware,
            # OVMF has no network boot without a random number generator.
            faults=Faults(never_powers_on=hardware.uefi and "rng0" not in guest.config),
            pace=self.pace,
            on_event=self.say,
        )
        # The guest can be destroyed meanwhile. The next look at the cluster then stops its machine.
        with suppress(FileNotFoundError):
            for file in directory_of(self.cluster, guest.vmid).glob("sata*"):
                disk = machine.directory / "disks" / _slot(file.name)
                disk.mkdir(parents=True, exist_ok=True)
                shutil.copy(file, disk / "data")
                (disk / "kind").write_text("unknown")
                (disk / "name").write_text("")
        machine.before_pveproxy = partial(_link_disks, machine)
        self.started.append(machine)
        self.prepare(machine)
        return machine


def _boots(guest: Guest) -> bool:
    return guest.status == "running" and guest.config.get("boot", "").startswith("order=net0")


async def _run(machine: Machine, scope: trio.CancelScope) -> None:
    try:
        with scope:
            await machine.run_until_off()
            await trio.sleep_forever()
    finally:
        shutil.rmtree(machine.directory, ignore_errors=True)


async def _link_disks(machine: Machine) -> None:
    """A disk without data reads as zeros."""
    assert machine.hardware is not None
    for disk in machine.hardware.disks:
        data = machine.directory / "disks" / disk.slot / "data"
        link = machine.root / disk.udev["DEVLINKS"].split()[0].lstrip("/")
        link.parent.mkdir(parents=True, exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(data if data.exists() else "/dev/zero")
    await trio.lowlevel.checkpoint()


def _hardware(guest: Guest, ip: str) -> Hardware:
    def options(key: str) -> dict[str, str]:
        return dict(part.partition("=")[::2] for part in guest.config.get(key, "").split(","))

    disks = (
        Disk(
            name=_slot(key),
            size=size_of(guest.config[key]),
            serial=options(key)["serial"],
            model="QEMU HARDDISK",
        )
        for key in guest.config
        if key.startswith("sata")
    )
    smbios = options("smbios1")
    return Hardware(
        disks=tuple(disks),
        nics=(Nic(name="ens18", mac=options("net0")["virtio"].lower(), driver="virtio_net"),),
        lease=lease_of(ip),
        system={
            "name": "Standard PC (Q35 + ICH9, 2009)",
            "serial": b64decode(smbios["serial"]).decode(),
            "sku": "",
            "uuid": smbios["uuid"],
        },
        baseboard={"asset_tag": "", "name": "", "serial": ""},
        chassis={"asset_tag": "", "serial": "", "sku": ""},
        memory=int(guest.config["memory"]) << 20,
        uefi=guest.config.get("bios") == "ovmf",
        secure_boot=options("efidisk0").get("pre-enrolled-keys") == "1",
    )


def _slot(key: str) -> str:
    return f"sd{'abcdef'[int(key.removeprefix('sata'))]}"
