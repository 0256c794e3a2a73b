"""The requests and the two files of `deploy/try --iso`, with the real daemon and simulated machines."""

from types import SimpleNamespace

import pytest
import trio
import yaml

from deploy.lab.cluster.node import shadow
from deploy.lab.cluster.state import Guest
from deploy.lab.machine.data_disks import Kind, pool_on, read_data, write_data
from deploy.lab.machine.hardware import Disk, Nic
from deploy.lab.vm_lab.daemon import Provd
from deploy.lab.vm_lab.iso import inventory, owner
from deploy.lab.vm_lab.iso.data_disk import SIZE
from deploy.lab.vm_lab.iso.lab import write_configuration
from deploy.lab.vm_lab.iso.machine import POOL_DISK_SIZE, SYSTEM_DISK_SIZE
from deploy.lab.vm_lab.iso.options import BootMode, Options, Release
from deploy.lab.vm_lab.iso.provd_warnings import ProvdWarnings
from deploy.lab.vm_lab.iso.state import Progress, TrialState
from deploy.lab.vm_lab.iso.timeline import Timeline
from provd.config.provisioning import load_config
from support.daemon.inventory import new_inventory
from support.daemon.world import open_world

ROUTER = "127.77.1.1"
"""The gateway and DNS server in the leases of simulated machines."""
SLOW_BOOT_SECONDS = 600


def blank_machine(world, number, *, is_used=False):
    """Return a simulated machine like the trial's, and what the trial's owner sees of it."""
    name = f"pve{number}"
    disks = (
        Disk(name="nvme0n1", size=SIZE, serial=f"{name}-DATA", model="QEMU NVMe Ctrl"),
        Disk(name="nvme1n1", size=SYSTEM_DISK_SIZE, serial=f"{name}-SYSTEM", model="QEMU NVMe Ctrl"),
        Disk(name="nvme2n1", size=POOL_DISK_SIZE, serial=f"{name}-POOL", model="QEMU NVMe Ctrl"),
    )[: 1 + number]
    machine = world.machine(
        10 + number, disks=disks, nics=(Nic(name="enp0s2", mac=f"02:00:00:00:01:{10 + number:02x}"),)
    )

    async def power_on():
        world.power_on(machine)

    async def reset():
        await world.power_off(machine)
        await power_on()

    seen = SimpleNamespace(name=name, mac=machine.mac, address=machine.ip, power_on=power_on, reset=reset)
    seen.serial = machine.serial
    seen.system_serial = disks[1].serial
    seen.has_pool = number == 2
    seen.is_used = is_used
    if is_used:
        write_data(machine, "nvme1n1", Kind.EXT4, "data")
    return machine, seen


def use_files_of_trial(world, directory, options, base_url):
    """Take all from the trial's two files that is not about its network."""
    directory.mkdir()
    state = TrialState(directory=directory, is_kept=False, progress=Progress(iso=""))
    second = SimpleNamespace(system_serial="pve2-SYSTEM", pool_serial="pve2-POOL")
    lab = SimpleNamespace(loader_dir=directory, machines=[second])
    write_configuration(state, options, lab, has_kvm=False)
    assert load_config(directory / "provisioning.yaml", {}).infrastructure.base_url
    written = yaml.safe_load((directory / "provisioning.yaml").read_text())

    def change(document):
        document["credentials"] |= written["credentials"]
        document["infrastructure"] = written["infrastructure"] | {"base_url": base_url}

    world.configure(change)
    (world.lab.directory / "server-types.yaml").write_text((directory / "server-types.yaml").read_text())


@pytest.mark.parametrize(("boot_mode", "zfs"), [(BootMode.AUTO, True), (BootMode.ORIGINAL, False)])
async def test_the_requests_make_a_cluster_and_rebuild_its_second_node(tmp_path, boot_mode, zfs, monkeypatch):
    """provd asks only to confirm the second machine and its disk, and warns of nothing unexpected."""
    monkeypatch.setattr(owner, "ROUTER", ROUTER)
    servers = new_inventory()
    async with open_world(tmp_path / "lab", nodes=0) as world, servers.up():
        options = Options(source=Release("9"), boot_mode=boot_mode, zfs=zfs)
        use_files_of_trial(world, tmp_path / "trial", options, servers.base_url)
        await world.start()
        provd = Provd(directory=tmp_path, launcher=(), client=world.client, token="")
        timeline = Timeline()
        warnings = ProvdWarnings(provd, timeline)
        await warnings.skip_earlier()
        person = owner.Owner(provd=provd, timeline=timeline, warnings=warnings, boot_mode=boot_mode)
        await person.create_cluster(blank_machine(world, 1)[1])
        machine, seen = blank_machine(world, 2, is_used=boot_mode is BootMode.AUTO)
        await person.install(seen)
        in_pool = read_data(machine, "nvme2n1")
        with world.cluster.edit() as cluster:
            config = {"rootfs": f"guests:{'subvol' if zfs else 'vm'}-100-disk-0,size=1G"}
            cluster.guests.append(Guest(vmid=100, node="pve2", type="lxc", status="stopped", config=config))
        await person.rehearse(seen)
        shadow.write(machine.root, shadow.hashed("set on the old system"))
        await person.rebuild(seen)
        await world.power_off(machine)
        await trio.sleep(SLOW_BOOT_SECONDS)
        await world.power_on_node(machine)
        await trio.sleep(SLOW_BOOT_SECONDS)
        await servers.asked(3)
        await warnings.check()

        assert shadow.accepts(machine.root, "set on the old system")
        assert [machine.wipes(disk) for disk in ("nvme0n1", "nvme1n1", "nvme2n1")] == [0, 2, 0]
        assert (pool_on(machine, "nvme2n1"), read_data(machine, "nvme2n1")) == ("guests", in_pool)
        assert [(guest.node, guest.lost) for guest in world.cluster.read().guests] == [("pve2", [])]
        entry = {
            "hostname": "pve2",
            "ip": machine.ip,
            "mac": machine.mac,
            "server_type_id": inventory.TYPE_ID,
        }
        assert [received.server for received in servers.received[1:]] == [entry, entry]
