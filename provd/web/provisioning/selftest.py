"""The API for test installations."""

from collections.abc import Iterator, Sequence
from typing import TypedDict

from quart import Blueprint, Response, g, redirect, request
from werkzeug.wrappers import Response as Redirect

from provd.domain.checks import Result, most_urgent_first
from provd.domain.errors import Conflict
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Outcome
from provd.domain.provisioning.selftest import SelftestRecord
from provd.parts import Parts
from provd.provisioning.preflight.choices import (
    choice,
)
from provd.provisioning.preflight.plan import OperationPlanView, PlanChoiceView, check_views, plan_view
from provd.provisioning.selftest.checks import CheckedSelftest, SelftestRequest
from provd.provisioning.selftest.machines import describe_machine
from provd.store import hosts, images, operations
from provd.store.baremetal import selftests
from provd.store.database import Db
from provd.web.http.endpoints import Accepted, Limit, endpoint
from provd.web.json_views import OperationView, Time, rfc3339
from provd.web.plans import DryRun, show_plan, started

SHOWN = 5
"""The default number of test installations in a list."""


class ChoiceView(TypedDict):
    """The fields of a request for exactly this test."""

    like: str
    node: str
    storage: str
    bridge: str
    vlan: int | None


class SelftestCheckView(OperationPlanView):
    summary: str
    """What the test would do. Empty if it is blocked."""
    choice: ChoiceView | None


class SelftestView(TypedDict):
    operation_id: OperationId
    outcome: Outcome | None
    started_at: Time
    image: str
    like: str
    firmware: str
    layout: str
    node: str
    vmid: int
    mac: str
    proven: Sequence[str]
    """Empty unless the installation has passed."""
    unproven: Sequence[str]
    machine_exists: bool
    keep_until: Time | None
    machine: str
    """What has become of it, for people."""


class SelftestList(TypedDict):
    selftests: Sequence[SelftestView]


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that start and show test installations, and destroy their virtual machines."""
    api = Blueprint("selftests", __name__, url_prefix="/api")
    read = parts.store.read
    starter = parts.provisioning.selftest_starter

    @api.get("/selftests")
    @endpoint
    async def list_selftests(*, limit: Limit = SHOWN) -> SelftestList:
        """List the latest test installations, and all whose machine exists."""
        return {"selftests": read(lambda db: selftest_views(db, limit))}

    @api.post("/selftests")
    @endpoint
    async def start_selftest(
        body: SelftestRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | SelftestCheckView | Response:
        """Install a throwaway virtual machine on a node as if it were a host, and destroy it.

        A test that is blocked gets status 409 with the blocking `checks`.
        """
        if not dry_run:
            operation = await starter.start(body, g.actor)
            return started(parts, operation)
        plan = _check_view(await starter.checks.check(body))
        plan["choices"] = read(lambda db: list(_choices(db, body)))
        return await show_plan(
            plan, "Test the installation?", "Start the test", manual="add-machine#test-installation"
        )

    @api.get("/selftests/<id:operation_id>")
    @endpoint
    async def show_selftest(operation_id: OperationId) -> SelftestView:
        """Show what a test installation has proven, and what has become of its machine."""
        return read(lambda db: selftest_view(db, selftests.get(db, operation_id)))

    @api.delete("/selftests/<id:operation_id>/machine")
    @endpoint
    async def destroy_selftest_machine(operation_id: OperationId) -> SelftestView:
        """Destroy the machine that a failed test has kept."""
        record = await parts.provisioning.selftest_machines.destroy_now(operation_id)
        return read(lambda db: selftest_view(db, record))

    @api.before_app_request
    async def keep_test_machines_apart() -> Redirect | None:
        """Refuse changes to the host of a running test, and redirect its pages to the operation.

        Operators can read that host through the API, but only its operation changes it.
        """
        host_id = (request.view_args or {}).get("host_id")
        if host_id is None or "visitor" not in g:
            return None
        operation_id = read(lambda db: selftests.running_on(db, HostId(host_id)))
        if operation_id is None:
            return None
        if request.method not in ("GET", "HEAD"):
            raise Conflict(f"this is the machine of test installation {operation_id}, which you can cancel")
        return None if request.path.startswith("/api/") else redirect(f"/ops/{operation_id}")

    return api


def selftest_views(db: Db, limit: int = SHOWN) -> list[SelftestView]:
    """Return the latest `limit` test installations, and older ones whose machine exists, newest first."""
    return [selftest_view(db, record) for record in selftests.latest(db, limit)]


def selftest_view(db: Db, record: SelftestRecord) -> SelftestView:
    """Return the API view of a test installation: its setup, what it has proven, and the state of its VM."""
    test = record.test
    proof = record.proof
    operation = operations.get(db, record.operation_id)
    return {
        "operation_id": operation.id,
        "outcome": operation.outcome,
        "started_at": rfc3339(operation.started_at),
        "image": test.image,
        "like": test.model.name,
        "firmware": test.model.firmware,
        "layout": test.model.layout,
        "node": test.place.node,
        "vmid": test.vm.vmid,
        "mac": str(test.vm.mac),
        "proven": proof.proven if proof else (),
        "unproven": proof.unproven if proof else (),
        "machine_exists": not record.is_gone,
        "keep_until": rfc3339(record.keep_until) if record.keep_until else None,
        "machine": describe_machine(record),
    }


def _choices(db: Db, request: SelftestRequest) -> Iterator[PlanChoiceView]:
    names = {name: name for name in sorted(hosts.hostnames(db))}
    label = "Firmware mode and disk layout of"
    yield choice("like", request.like or "", label=label, options={"": "The first node", **names})
    names = {image.name: image.name for image in images.everything(db)}
    yield choice("image", request.image or "", label="Image", options={"": "The default", **names})
    yield choice(
        "keep_minutes",
        request.keep_minutes,
        label="After a failure",
        options={"0": "Destroy the machine", "60": "Keep the machine for an hour, for a look at its console"},
    )
    for field in ("node", "storage", "bridge"):
        yield choice(field, getattr(request, field), label=field.capitalize(), is_rare=True)
    yield choice("vlan", request.vlan, label="VLAN on that bridge", kind="number", is_rare=True)


def _check_view(checked: CheckedSelftest) -> SelftestCheckView:
    """Return a test installation's dry run: the checks and, unless blocked, where it would run."""
    checks = check_views(most_urgent_first(checked.checks))
    if checked.order is None:
        refusal = plan_view(checks, "The test cannot start.")
        return {**refusal, "verdict": Result.BLOCKED, "overridable": False, "summary": "", "choice": None}
    place = checked.order.test.place
    chosen: ChoiceView = {
        "like": checked.order.test.model.name,
        "node": place.node,
        "storage": place.storage,
        "bridge": place.bridge,
        "vlan": place.vlan,
    }
    plan = plan_view(
        checks, "The test can start.", effect=checked.summary, question="Start the test?", as_shown=chosen
    )
    return {**plan, "summary": checked.summary, "choice": chosen}
