"""Guests with the volumes and devices that a rescue leaves behind."""

from datetime import UTC, datetime

from attrs import evolve

from provd.cluster.rescued_guests.devices import HomeNode, returned_devices
from provd.cluster.rescued_guests.observe import HomeObservation
from provd.domain.recovery.failback import OldVolume, RescuedGuest
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StorageDefinition, StoredGuest

AT = datetime(2026, 3, 1, tzinfo=UTC)
OLD = "lvm:vm-100-disk-1"
PHOTOS = ("mp0", f"{OLD},mp=/photos")
TYPES = {"lvm": "lvmthin", "other": "lvmthin", "pool": "zfspool", "tank": "zfspool", "nas": "nfs"}
STORAGES = {
    name: StorageDefinition(storage=name, type=kind, content="rootdir,images", shared=kind == "nfs")
    for name, kind in TYPES.items()
}
HOME = HomeNode(node="pve3", storages=STORAGES, listed={"lvm": {OLD: 1}})


def stored(node="pve1", **settings):
    return StoredGuest(vmid=100, kind="lxc", node=node, config=GuestConfig(settings, False), checksum="")


def rescued(*left, **settings):
    volumes = (OldVolume(key="mp0", name=OLD),)
    return RescuedGuest(
        vmid=100, kind="lxc", name="", at=AT, data_at=AT, settings=settings, left=left, volumes=volumes
    )


def given(line, guest, **changes):
    home = evolve(HOME, **changes)
    return returned_devices(
        HomeObservation(view=None, home=home, configs={}).verified(rescued(line)), guest, home
    )
