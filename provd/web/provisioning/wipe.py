"""Erasing the disks of a host: checks, start, the choice of disks, and the certificate."""

from collections.abc import Sequence
from typing import TypedDict

from attrs import frozen
from quart import Blueprint, Response, g

from provd.domain.baremetal.wipe import CHOSEN, DiskState, Wipe, WipedDisk, choose, verification
from provd.domain.disks.description import describe_disk, erasure
from provd.domain.errors import Invalid, NotFound
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind, Operation, Outcome
from provd.operation_registry import KINDS
from provd.parts import Parts
from provd.provisioning.preflight.choices import (
    choice,
)
from provd.provisioning.preflight.plan import OperationPlanView, check_views, plan_view
from provd.provisioning.preflight.view import GivenUpView, discarded_clause, discarded_guests_view
from provd.provisioning.wipe.start import WipeRequest
from provd.store import operations
from provd.store.baremetal import wipes
from provd.store.database import Db
from provd.web.hosts.host_views import check_password
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, Time, rfc3339
from provd.web.plans import DryRun, show_plan, started

MOST_LISTED = 200


class WipedDiskView(TypedDict):
    key: str
    """Its serial number, or another name that identifies it."""
    device: str
    model: str
    serial: str
    size: int
    """In bytes. 0: unknown."""
    usb: bool
    state: DiskState
    percent: int
    method: str
    verification: str
    """How provd knows that it is empty."""
    detail: str
    """Why it was not erased, or what is unknown although it was."""
    started_at: Time | None
    ended_at: Time | None


class WipeChecksView(OperationPlanView):
    hostname: str
    blocked: bool
    disks: Sequence[WipedDiskView]
    """Those that the machine is known to have."""
    given_up: Sequence[GivenUpView]
    """If the cluster cannot be read: the guests that it last listed on the host."""


class ErasedMachineView(TypedDict):
    product: str
    serials: Sequence[str]
    uuid: str
    macs: Sequence[str]


class CertificateView(TypedDict):
    operation_id: OperationId
    hostname: str
    machine: ErasedMachineView | None
    """null: it has not reported yet."""
    ordered_by: str
    ordered_at: Time
    erased_at: Time | None
    """When the machine was told to erase its disks."""
    finished_at: Time | None
    outcome: Outcome | None
    """`done`: all selected disks were erased. null: not finished yet."""
    disks: Sequence[WipedDiskView]
    provd: str
    """The version of provd."""


class CertificateList(TypedDict):
    certificates: Sequence[CertificateView]


@frozen(kw_only=True)
class DisksRequest:
    """POST /api/operations/{id}/disks and /api/operations/{id}/system-disks"""

    hostname: str
    """The host's name, to confirm that all data on the disks will be lost."""
    disks: tuple[str, ...]
    """The keys of the disks to erase. The others are kept."""
    erase_too: tuple[str, ...] = ()
    """Only for a rebuild: the keys of disks in `in_the_way` that provd erases too."""
    keep: tuple[str, ...] = ()
    """Only for a rebuild: the keys of those that stay, although the new system may not boot then."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that erase the disks of a host and show the certificates of erasure."""
    routes = Blueprint("wipe", __name__, url_prefix="/api")

    @routes.get("/hosts/<id:host_id>/wipe")
    @endpoint
    async def check_wipe(host_id: HostId) -> WipeChecksView:
        """Check whether the disks of a host can be erased. Changes nothing."""
        return await wipe_plan(parts, host_id, WipeRequest(hostname=""))

    @routes.post("/hosts/<id:host_id>/wipe")
    @endpoint
    async def wipe_host(
        host_id: HostId, body: WipeRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | WipeChecksView | Response:
        """Erase the disks of a host, and keep a certificate.

        The machine boots a live system from the network. Cluster nodes have to leave their cluster first. A
        wipe that is blocked gets status 409 with the blocking `checks`.
        """
        await check_password(parts, host_id, body.cluster_password)
        if not dry_run:
            return started(parts, await parts.provisioning.wipe_starter.start(host_id, body, g.actor))
        plan = await wipe_plan(parts, host_id, body)
        name = plan["hostname"]
        title = f"Erase the disks of {name}?"
        return await show_plan(
            plan, title, "Erase disks", typed=name, keeps=["hostname"], manual="cluster#erase-disks"
        )

    @routes.post("/operations/<id:operation_id>/disks")
    @endpoint
    async def select_disks(operation_id: OperationId, body: DisksRequest) -> CertificateView:
        """Select the disks to erase, if the machine has different ones than provd expected."""
        if body.erase_too or body.keep:
            raise Invalid("is only for the disks of a rebuild", "erase_too" if body.erase_too else "keep")
        await parts.provisioning.wipe_starter.select_disks(operation_id, body.hostname, body.disks, g.actor)
        return certificate_of(parts, operation_id)

    @routes.get("/operations/<id:operation_id>/certificate")
    @endpoint
    async def show_certificate(operation_id: OperationId) -> CertificateView:
        """Show what an operation has erased, and how."""
        return certificate_of(parts, operation_id)

    @routes.get("/certificates")
    @endpoint
    async def list_certificates(*, host_id: HostId | None = None) -> CertificateList:
        """List the certificates of erased disks, newest first. Those of removed hosts are kept."""
        return {"certificates": certificates(parts, host_id)}

    return routes


async def wipe_plan(parts: Parts, host_id: HostId, request: WipeRequest) -> WipeChecksView:
    """Return the plan that erases the requested disks of a host. Raises `Invalid` if it has no such disk."""
    report, known = await parts.provisioning.wipe_starter.check(host_id, request.cluster_password)
    disks = known if request.disks is None else choose(known, request.disks)
    chosen = [disk for disk in disks if disk.state is DiskState.WAITING]
    name = report.hostname
    plan = plan_view(
        check_views(report.checks),
        report.message,
        choices=[
            choice(
                "disks",
                disk in chosen,
                label=describe_disk(disk_view(disk)),
                item=disk.key,
                group="Disks to erase",
            )
            for disk in disks
        ],
        override={"force": True},
        changes={
            "Erase": [
                f"{name} reboots from the network, erases them, verifies that, and switches itself off."
            ]
        },
        steps=[step.title for step in KINDS[Kind.WIPE].steps.values()],
        effect=erasure(name, map(disk_view, chosen), discarded_clause(report)),
        as_shown={"disks": [disk.key for disk in chosen]},
    )
    return {
        **plan,
        "hostname": name,
        "blocked": bool(report.blockers),
        "disks": [disk_view(disk) for disk in disks],
        "given_up": discarded_guests_view(report),
    }


def certificates(parts: Parts, host_id: HostId | None = None) -> list[CertificateView]:
    """Return the latest certificates of erased disks, newest first, of all hosts or of one."""

    def find(db: Db) -> list[CertificateView]:
        return [
            certificate(*_read_wipe(db, operation_id))
            for operation_id in wipes.with_certificate(db, MOST_LISTED, host_id)
        ]

    return parts.store.read(find)


def certificate_of(parts: Parts, operation_id: OperationId) -> CertificateView:
    """Return the certificate of the disks that an operation erases. Raises `NotFound` if it erases none."""
    return certificate(*parts.store.read(lambda db: _read_wipe(db, operation_id)))


def _read_wipe(db: Db, operation_id: OperationId) -> tuple[Operation, Wipe]:
    """Return an operation and its record of erased disks. Raises `NotFound` if it erases none."""
    operation = operations.get(db, operation_id)
    wipe = wipes.find(db, operation_id)
    if wipe is None:
        raise NotFound(f"operation {operation_id} erases no disks")
    return operation, wipe


def certificate(operation: Operation, wipe: Wipe) -> CertificateView:
    """Return the certificate of an erasure: the machine, who ordered it and when, and each disk's result."""
    machine = wipe.machine
    return {
        "operation_id": operation.id,
        "hostname": operation.hostname,
        "machine": {
            "product": machine.product,
            "serials": machine.serials,
            "uuid": machine.uuid,
            "macs": [str(link.mac) for link in machine.links],
        }
        if machine is not None
        else None,
        "ordered_by": operation.started_by,
        "ordered_at": rfc3339(operation.started_at),
        "erased_at": rfc3339(wipe.ordered_at) if wipe.ordered_at else None,
        "finished_at": rfc3339(operation.finished_at) if operation.finished_at else None,
        "outcome": operation.outcome,
        "disks": [disk_view(disk) for disk in wipe.disks],
        "provd": wipe.provd,
    }


def disk_view(disk: WipedDisk) -> WipedDiskView:
    """Return the API view of a disk in an erasure, with its state, method and verification."""
    return {
        "key": disk.key,
        "device": disk.device,
        "model": disk.model,
        "serial": disk.serial,
        "size": disk.size,
        "usb": disk.usb,
        "state": disk.state,
        "percent": disk.percent,
        "method": disk.method if disk.state in CHOSEN else "",
        "verification": verification(disk.method) if disk.state is DiskState.ERASED else "",
        "detail": disk.detail,
        "started_at": rfc3339(disk.started_at) if disk.started_at else None,
        "ended_at": rfc3339(disk.ended_at) if disk.ended_at else None,
    }
