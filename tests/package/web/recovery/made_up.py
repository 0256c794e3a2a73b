"""Forecasts for the tests of the page Recovery and of the sheet."""

from datetime import timedelta
from ipaddress import ip_address, ip_interface

from attrs import evolve

from deploy.lab.cluster.api.api_node import default_mac
from package.web.page_lab import register
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import ZFS, Content
from provd.domain.guests.infrastructure_guests import GuestRole, InfrastructureRole
from provd.domain.hosts import StaticAddress
from provd.domain.provisioning.layout import Layout
from provd.domain.recovery.forecast.result import (
    BackupPlace,
    Cause,
    Effect,
    Failure,
    GapReason,
    GuestForecast,
    NodeForecast,
    Origin,
    Scenario,
    Severity,
    VolumeForecast,
    Way,
)
from provd.provisioning.manual_install.sheet.sheet import SheetFacts
from provd.recovery.runbook.facts import ClusterFacts, RunbookNode
from provd.store.admin.self_backup import DestinationKind, Place
from provd.store.database import now
from provd.store.recovery import forecast

AT = now() - timedelta(hours=3)
NAS = BackupPlace(storage="nas", kind="nfs", location="10.0.20.5:/volume1/@dump", survives=tuple(Failure))
PROVD = Effect(name="provd", severity=Severity.NOTE, message="provd stops, because it runs in 105 provd.")
NO_INSTALLER = Effect(
    name="image",
    severity=Severity.NOTE,
    message="No installer is downloaded.",
    advice="Download one, or keep a USB stick ready.",
    href="/images",
)


def guest(vmid, name, origin=Origin.BACKUP, minutes=0, cause=None, more=()):
    data_at = AT - timedelta(minutes=minutes) if minutes else None
    disk = VolumeForecast(
        key="scsi0", name=f"tank:vm-{vmid}-disk-0", origin=origin, data_at=data_at, cause=cause
    )
    return GuestForecast(
        vmid=vmid,
        kind="qemu",
        name=name,
        node="",
        way=Way.REPLACEMENT if origin is Origin.DATA_DISK else Way.RESCUE if disk.is_saved else Way.NONE,
        target="pve2",
        backup=f"nas:backup/{vmid}" if origin is Origin.BACKUP else "",
        volumes=(disk, *more),
    )


def node(name, *guests, disk=(), machine=(), **effects):
    """`disk` and `machine` have the guests whose fate depends on the failure."""
    scenarios = tuple(
        Scenario(
            failure=failure,
            guests=tuple(evolve(guest, node=name) for guest in (*guests, *own)),
            fits=True,
            **effects,
        )
        for failure, own in zip(Failure, (disk, machine), strict=True)
    )
    saved = AT - timedelta(hours=3)
    return NodeForecast(node=name, at=AT, scenarios=scenarios, settings_at=saved, backup_places=(NAS,))


def homelab():
    no_job = Cause(GapReason.NO_JOB, storage="nas")
    excluded = Cause(GapReason.EXCLUDED, storage="nas")
    left_out = VolumeForecast(key="scsi1", name="tank:vm-112-disk-1", origin=Origin.NOTHING, cause=excluded)
    return [
        node("pve1", guest(100, "router", minutes=540), guest(105, "provd", minutes=540), stops=(PROVD,)),
        node("pve2"),
        node(
            "pve3",
            guest(110, "wiki", Origin.SHARED),
            guest(111, "mail", Origin.REPLICA, 5),
            guest(112, "photos", minutes=540, more=[left_out]),
            guest(113, "test", Origin.NOTHING, cause=no_job),
            disk=[guest(114, "media", Origin.DATA_DISK)],
            machine=[
                guest(114, "media", minutes=17_280, cause=Cause(GapReason.JOB_DISABLED, "weekly", "nas"))
            ],
            obstacles=(NO_INSTALLER,),
        ),
    ]


def cluster(results):
    """For a sheet. Each node has three disks."""
    router = ip_address("192.168.20.1")
    tank = (Content(ZFS, "tank"),)
    system = Disk(
        device="/dev/sda",
        model="Samsung SSD 870 EVO 500GB",
        serial="S62ANJ0R123456K",
        size=500 * 10**9,
        system=True,
    )
    data = Disk(
        device="/dev/sdb",
        model="WDC WD40EFRX-68N32N0",
        serial="WD-WCC7K1234567",
        size=4 * 10**12,
        contents=tank,
    )
    pbs = evolve(
        NAS,
        storage="pbs",
        kind="pbs",
        location="192.168.20.7:main",
        infrastructure_guests=("120 pbs",),
        is_encrypted=True,
    )
    nodes = [
        RunbookNode(
            evolve(result, backup_places=(NAS, evolve(pbs, survives=()) if result.node == "pve2" else pbs)),
            SheetFacts(
                address=StaticAddress(
                    cidr=ip_interface(f"192.168.20.{number}/24"), gateway=router, dns=router
                ),
                tag="20",
                release="9.1",
                layout=Layout(filesystem="ext4"),
                disks=(system, data, data),
            ),
        )
        for number, result in enumerate(results, start=11)
    ]
    places = [
        *((result.node, DestinationKind.NODE) for result in results[:3]),
        ("/mnt/nas/provd", DestinationKind.DIRECTORY),
    ]
    gateway = GuestRole(role=InfrastructureRole.GATEWAY, vmid=100, name="router", address=str(router))
    backups = GuestRole(
        role=InfrastructureRole.BACKUP_SERVER, vmid=120, name="pbs", address="192.168.20.7", storage="pbs"
    )
    return ClusterFacts(
        at=AT,
        name="homelab",
        dashboard="https://192.168.20.9:8080",
        ssh_port=22,
        nodes=nodes,
        size=len(nodes),
        infrastructure_guests=(gateway, evolve(gateway, role=InfrastructureRole.NAME_SERVER), backups),
        homes={100: "pve1", 120: "pve2"},
        copies=[
            Place(name=name, kind=kind, taken_at=AT, is_elsewhere=name != "pve1") for name, kind in places
        ],
    )


async def store(parts, results, server_type="compute"):
    for number, result in enumerate(results, start=1):
        await register(parts, result.node, number, server_type, default_mac(number))
    await parts.store.write(lambda db: forecast.replace_all(db, results))
