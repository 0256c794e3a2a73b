"""Disks with data, about which provd has to ask."""

from datetime import timedelta
from types import SimpleNamespace

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import LVM, Content
from provd.domain.disks.selection import DiskList, DiskSelection, Pick
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.domain.recovery.failback import OldVolume, RescuedGuest
from provd.provisioning.callbacks.disk_reports import DiskReports
from provd.store import hosts, operations
from provd.store.baremetal import disk_selections
from provd.store.change_signal import ChangeSignal
from provd.store.host_changes import AppState
from provd.store.recovery import failback

PHOTOS = OldVolume(key="mp0", name="data:vm-101-disk-0")
ROOT = OldVolume(key="rootfs", name="local-lvm:vm-101-disk-0", may_be_dead=True)
DATA = Disk(device="/dev/sda", serial="DATA01", contents=(Content(LVM, "data"),))
SECOND_HAND = Disk(device="/dev/sdb", serial="USED01", contents=(Content("ntfs"),))


async def question(store, spared, other=SECOND_HAND):
    def begin(change):
        db = change.db
        at = change.at
        host = hosts.register(db, "pve3", Mac("02:00:00:00:00:01"), "compute", HostOptions(), at)
        operation = operations.open_(db, host, Kind.REBUILD, "a test", at)
        db.execute("UPDATE hosts SET state = ?", (State.PXE_READY,))
        hosts.arm(db, host.id, at + timedelta(hours=1))
        guest = RescuedGuest(vmid=101, kind="lxc", name="", at=at, settings={}, volumes=(ROOT, PHOTOS))
        failback.put(db, host.id, guest)
        selection = DiskSelection(names=("DEAD01",), pick=Pick.NAMED_IF_BLANK, spared=spared)
        disk_selections.put(db, operation.id, selection.after_list(DiskList((DATA, other), "boot")))
        return operation

    app_state = AppState(store, ChangeSignal())
    operation = await app_state.change(begin)
    return app_state, operation, DiskReports(app_state, SimpleNamespace(update=lambda: None), str)
