"""When a machine boots without the live system, because that got stuck."""

import pytest
from attrs import evolve

from deploy.lab.installer_image import installer_iso
from package.provisioning.callbacks.booting_hosts import NEW_IPXE, Boot, plan, register
from package.provisioning.callbacks.booting_hosts import parts as parts
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.baremetal.stuck_live_systems import StuckLiveSystems
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.hardware import Disk, Hardware
from provd.domain.disks.contents import RUNNING_SYSTEM
from provd.domain.errors import DeadlinePassed
from provd.provisioning.callbacks import disk_reports
from provd.store.baremetal import hardware
from provd.store.database import now

SYSTEM = Disk(device="/dev/sda", serial="SYSTEM123")
DATA = Disk(device="/dev/sdb", serial="DATA4567")


async def take(boot, *steps):
    for step in steps:
        if "." in step:
            assert boot.download(step) is not None
        else:
            await boot.report(step)


async def after(parts, *steps):
    """A host, and its rebuild in which the machine has made these downloads and reports."""
    host = await register(parts, disks=("SYSTEM123",))
    boot = await Boot.of_rebuild(parts, host)
    await boot.script()
    await take(boot, *steps)
    return host, boot


async def fail(boot):
    await boot.parts.operations.fail(boot.operation.id, DeadlinePassed("Timed out."))


async def know_disks(parts, host, disks):
    if disks is not None:
        report = Hardware(identity="", product="", installer=(9, 2), links=(), disks=disks)
        await parts.store.write(lambda db: hardware.keep(db, host.id, report, now()))


async def is_remembered(parts, host):
    return "boot mode" in await plan(parts, host)


@pytest.mark.parametrize("loader", [NEW_IPXE, "grub"])
@pytest.mark.parametrize(
    ("steps", "is_live"),
    [
        ((), True),
        (("live.img",), False),
        (("live.img", "progress"), True),
        (("live.img", "progress", "gave-up"), False),
        (("live.img", "progress", "proxmox.iso"), False),
        (("live.img", "initrd.img", "proxmox.iso"), True),
        (("live.img", "installer.img"), True),
        (("live.img", "installer.img", "live.img"), False),
    ],
)
async def test_live_system_and_direct_boot_take_turns(parts, loader, steps, is_live):
    _, boot = await after(parts, *steps)
    assert (await boot.initrds(loader) == ["live.img"]) is is_live


@pytest.mark.parametrize(("initrd", "stays_stuck"), [("proxmox.iso", False), ("initrd.img", True)])
async def test_only_an_installer_that_the_live_system_has_started_clears_it(
    parts, monkeypatch, initrd, stays_stuck
):
    monkeypatch.setattr(disk_reports, "LIST_SECONDS", 0)
    host, boot = await after(parts, "live.img", initrd)
    await boot.answer()
    await fail(boot)
    assert await is_remembered(parts, host) is stays_stuck


@pytest.mark.parametrize("known", [None, (SYSTEM,), (SYSTEM, evolve(DATA, contents=()))])
async def test_the_next_rebuild_needs_the_live_system_because_disks_may_have_changed(parts, known):
    host, boot = await after(parts, "live.img")
    await fail(boot)
    await know_disks(parts, host, known)
    assert "tries it once more" in (await plan(parts, host))["boot mode"].message
    again = await Boot.of_rebuild(parts, host)
    assert await again.initrds() == ["live.img"]
    await take(again, "live.img")
    assert await again.initrds() == ["initrd.img", "proxmox.iso"]


async def test_a_running_node_boots_directly_but_never_in_the_original_mode(parts):
    host, boot = await after(parts, "live.img", "initrd.img", "proxmox.iso")
    await fail(boot)
    await know_disks(parts, host, (evolve(SYSTEM, contents=(RUNNING_SYSTEM,)), evolve(DATA, contents=())))
    warning = (await plan(parts, host))["boot mode"]
    assert "boots directly" in warning.message
    assert "--boot-mode original" in warning.advice
    again = await Boot.of_rebuild(parts, host)
    assert await again.initrds() == ["initrd.img", "proxmox.iso"]
    assert b"provd/settings" in again.download("initrd.img").parts[-1]


async def test_it_outlasts_a_restart_of_provd(parts):
    host, _ = await after(parts, "live.img")
    await parts.baremetal.loader_records.save()
    restarted = StuckLiveSystems(parts.store, LoaderRecords(parts.store))
    assert restarted.is_stuck(host, parts.baremetal.image_jobs.library.default())


async def test_another_image_tries_the_live_system_again(parts, tmp_path):
    host, boot = await after(parts, "live.img")
    await fail(boot)
    (tmp_path / "new.iso").write_bytes(installer_iso("9.3"))
    await parts.baremetal.image_jobs.library.import_iso(tmp_path / "new.iso", by="a test", make_default=True)
    assert not await is_remembered(parts, host)


@pytest.mark.parametrize("was_overdue", [False, True])
async def test_a_cancellation_counts_only_if_the_boot_was_overdue(parts, was_overdue):
    host, boot = await after(parts, "live.img")
    if was_overdue:
        await parts.app_state.note(NewActivity(event=Event.BOOT_MISSING_HOP, message="late", host_id=host.id))
    await boot.cancel()
    assert await is_remembered(parts, host) is was_overdue
