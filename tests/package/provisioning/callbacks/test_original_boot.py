"""The boot mode `original`: what a machine gets, and what provd refuses."""

import tomllib

import pytest
from attrs import evolve

from package.provisioning.callbacks.booting_hosts import NEW_IPXE, ORIGINAL, Boot, plan, register
from package.provisioning.callbacks.booting_hosts import parts as parts
from package.provisioning.callbacks.installer_calls import MAC
from provd.baremetal.images.drivers import DRIVERS
from provd.baremetal.live_system import cpio
from provd.domain.errors import Conflict, MachineRefused
from provd.domain.hosts import HostOptions, Sighting
from provd.domain.lifecycle import State
from provd.domain.provisioning.boot_mode import BootChoice
from provd.provisioning.add.create_cluster import ClusterRequest
from provd.provisioning.preflight.run import BlockedByChecks
from provd.rehearsal.start import RehearsalRequest
from provd.store import hosts, operations
from provd.store.baremetal import disk_selections
from provd.store.database import now

OLD_IPXE = "iPXE/1.0.0+git-20190125.36a4c85-5.1"
PROXMOX_ARGUMENTS = "ramdisk_size=16777216 rw quiet splash=silent proxmox-start-auto-installer"
TO_AUTO = "`provd host edit pve4 --boot-mode auto`"


def content(file) -> bytes:
    return b"".join(
        part if isinstance(part, bytes) else part.path.read_bytes()[part.offset :][: part.length]
        for part in file.parts
    )


@pytest.mark.parametrize(
    ("loader", "initrds"),
    [
        (NEW_IPXE, ["initrd.img", "proxmox.iso"]),
        (OLD_IPXE, ["installer.img"]),
        ("grub", ["initrd.img", "proxmox.iso"]),
    ],
)
async def test_each_loader_starts_the_installer_with_the_arguments_of_proxmox(parts, loader, initrds):
    boot = await Boot.of_rebuild(parts, await register(parts, **ORIGINAL))
    assert await boot.initrds(loader) == initrds
    [line] = [line for line in (await boot.script(loader)).splitlines() if "/vmlinuz" in line]
    assert line.removesuffix(" || goto failed").removesuffix("; then").endswith(f" {PROXMOX_ARGUMENTS}")


@pytest.mark.parametrize("has_drivers", [True, False])
async def test_the_initrd_has_nothing_of_provd(parts, has_drivers):
    """An image of an earlier release may lack the drivers."""
    if not has_drivers:
        (parts.baremetal.image_jobs.library.files.of("lab") / DRIVERS).unlink()
    boot = await Boot.of_rebuild(parts, await register(parts, **ORIGINAL))
    iso = content(boot.download("proxmox.iso"))
    assert b"/api/boot/answer" in iso
    assert content(boot.download("initrd.img")) == b"an initrd\n"
    with_iso = b"an initrd\n\0\0" + cpio.archive([cpio.file("proxmox.iso", iso)])
    assert content(boot.download("installer.img")) == with_iso
    assert boot.download("live.img") is None


@pytest.mark.parametrize("name", ["initrd.img", "installer.img"])
async def test_no_cache_gives_the_initrd_to_a_host_in_another_mode(parts, name):
    boot = await Boot.of_rebuild(parts, await register(parts, **ORIGINAL))
    assert boot.download(name).private


@pytest.mark.parametrize(
    ("server_type", "own", "initrd"),
    [("bare", None, "initrd.img"), ("bare", BootChoice.AUTO, "live.img"), ("nuc", None, "live.img")],
)
async def test_the_option_of_the_host_overrides_its_type(parts, server_type, own, initrd):
    host = await register(parts, server_type, boot_mode=own, disks=("SYSTEM123",))
    assert (await (await Boot.of_rebuild(parts, host)).initrds())[0] == initrd


@pytest.mark.parametrize(("before", "after"), [(ORIGINAL, {}), ({}, ORIGINAL)])
async def test_an_operation_keeps_the_mode_of_its_plan(parts, before, after):
    host = await register(parts, **before)
    boot = await Boot.of_rebuild(parts, host)
    planned = await boot.initrds()
    await parts.provisioning.registry.configure(host.id, HostOptions(**after), "a test")
    assert await boot.initrds() == planned


async def test_the_plan_lists_what_the_mode_lacks(parts):
    checks = await plan(parts, await register(parts, **ORIGINAL))
    assert not checks["boot mode"].blocks
    assert all(words in checks["boot mode"].message for words in ("log", "10 s for DHCP", "boot order"))
    assert checks["disks"].message.startswith("SYSTEM123 will be erased, whatever is on it.")


async def test_the_answer_file_selects_the_disk_by_its_serial_number(parts):
    boot = await Boot.of_rebuild(parts, await register(parts, **ORIGINAL))
    await boot.script()
    selected = tomllib.loads(await boot.answer())["disk-setup"]["filter"]
    assert selected == dict.fromkeys(("ID_SERIAL_SHORT", "ID_SERIAL", "ID_SCSI_SERIAL"), "SYSTEM123")


@pytest.mark.parametrize("disk", ["/dev/sda", "system disk", "smallest ssd", "/dev/disk/by-id/ata-SSD_S1234"])
async def test_neither_force_nor_a_rehearsal_starts_without_a_serial_number(parts, disk):
    host = await register(parts, "bare", disks=(disk,))
    with pytest.raises(BlockedByChecks, match="needs the serial number of each disk"):
        await Boot.of_rebuild(parts, host)
    with pytest.raises(BlockedByChecks, match="needs the serial number of each disk"):
        await parts.rehearsal_starter.start(host.id, RehearsalRequest(), "a test")


async def test_the_answer_file_is_refused_without_a_serial_number(parts):
    host = await register(parts, **ORIGINAL)
    boot = await Boot.of_rebuild(parts, host)
    planned = parts.store.read(lambda db: disk_selections.find(db, boot.operation.id))
    by_device = evolve(planned, names=("/dev/sda",))
    await parts.store.write(lambda db: disk_selections.put(db, boot.operation.id, by_device))
    await boot.script()
    with pytest.raises(MachineRefused, match="needs the serial number of each disk"):
        await boot.answer()
    assert parts.app_state.host(host.id).state is State.PXE_BOOTED


async def test_what_needs_the_live_system_is_refused_until_the_mode_is_auto(parts):
    host = await register(parts, **ORIGINAL)
    provisioning = parts.provisioning
    new_cluster = ClusterRequest(name="lab", hosts=(host.id,), test_minutes=1)

    async def wipe():
        report, _ = await provisioning.wipe_starter.check(host.id)
        if report.blockers:
            raise Conflict(report.blockers[0].advice)

    attempts = [
        wipe,
        lambda: plan(parts, host, test_minutes=1),
        lambda: provisioning.cluster_creator.check(new_cluster, new_cluster.for_each_host),
        lambda: provisioning.decommission_starter.check(parts.app_state.host(host.id), None, wipe=True),
        lambda: provisioning.machine_adder.inspect(host.id, "a test"),
    ]
    for attempt in attempts:
        with pytest.raises(Conflict, match=TO_AUTO):
            await attempt()
    assert parts.store.read(lambda db: operations.latest(db, 1)) == []
    await provisioning.registry.configure(host.id, HostOptions(boot_mode=BootChoice.AUTO), "a test")
    for attempt in attempts:
        await attempt()


async def test_a_discovered_machine_of_such_a_type_is_not_inspected_but_told_how_to_install(parts):
    sighting = Sighting(mac=MAC, address="192.0.2.9", via="DHCP", first_seen=now(), last_seen=now())
    await parts.store.write(lambda db: hosts.note_sightings(db, [sighting]))
    with pytest.raises(Conflict, match=f"`provd host register {MAC} --type bare --disk SERIAL`"):
        await parts.provisioning.machine_adder.inspect_discovered(MAC, "bare", "a test")
    assert not parts.store.read(hosts.everyone)
    boot = await Boot.of_rebuild(parts, await register(parts, "bare", disks=("SYSTEM123",)))
    assert await boot.initrds() == ["initrd.img", "proxmox.iso"]
