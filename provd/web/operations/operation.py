"""The list of all operations, and the page of one."""

import re

from quart import Blueprint, Response, g, request

from provd.domain.activity import Level
from provd.domain.errors import NotFound
from provd.domain.hosts import OperationId
from provd.domain.operations import Kind
from provd.domain.roles import Role
from provd.domain.updates.results import RECORDED_KINDS
from provd.parts import Parts
from provd.provisioning.progress.delays import ON_TIME
from provd.provisioning.rebuild.steps.join import cannot_be_added_again
from provd.status.waits import delay_of
from provd.store import activity, operations
from provd.store.updates import results
from provd.web.hosts.host import note_of
from provd.web.hosts.host_views import single_host_view
from provd.web.hosts.machine_questions import undecided_machines
from provd.web.hosts.refusals import refused_actions
from provd.web.hosts.running_system import running_system
from provd.web.json_views import activity_view, operation_view
from provd.web.operations.operation_status import progress
from provd.web.provisioning.rehearsal import rehearsal_view
from provd.web.provisioning.wipe import certificate_of
from provd.web.rendering import RECENT, Pages

DRAWN = 200
"""The number of log lines on the page. Its script loads earlier ones."""

BLOCK = 100
"""Lines per block. The browser skips the layout of invisible blocks. Same as in `lines.js`."""


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the routes of the list of operations, the page of one, and its certificate of erased disks."""
    routes = Blueprint("operation", __name__)
    routes.register_error_handler(NotFound, pages.missing)
    read = parts.store.read

    @routes.get("/ops")
    async def list_operations() -> Response:
        page = pages.open("operations/list.html")
        text = request.args.get("before", "")
        before = OperationId(int(text)) if re.fullmatch("[0-9]{1,18}", text) else None
        found = read(
            lambda db: (
                operations.before(db, RECENT + 1, before) if before else operations.latest(db, RECENT + 1)
            )
        )
        return page.draw(
            operations=[operation_view(parts, operation) for operation in found[:RECENT]],
            is_paged=bool(before),
            older=found[RECENT - 1].id if len(found) > RECENT else None,
        )

    @routes.get("/ops/<id:operation_id>")
    async def show_operation(operation_id: int) -> Response:
        page = pages.open("operations/operation.html")
        operation = read(lambda db: operations.get(db, OperationId(operation_id)))
        lines = read(lambda db: activity.latest(db, DRAWN, operation_id=operation.id))[::-1]
        count, first = read(lambda db: activity.count_and_first_id(db, operation.id))
        host = parts.app_state.host(operation.host_id) if operation.host_id is not None else None
        level = request.args.get("level")
        return page.draw(
            **progress(parts, operation),
            operation=operation_view(parts, operation),
            script_output=parts.host_os.setup.script_output(operation.id)
            if g.visitor.role.includes(Role.ADMIN)
            else "",
            cannot_be_added_again=host is not None and read(lambda db: cannot_be_added_again(db, host.id)),
            update_result=read(lambda db: results.of(db, operation.id))
            if operation.kind in RECORDED_KINDS and not operation.active
            else None,
            rehearsal=rehearsal_view(parts, operation.id) if operation.kind is Kind.REHEARSAL else None,
            machines=undecided_machines(parts, host.id) if host is not None and operation.active else (),
            can_cancel=operation.active and (bool(operation.paused) or not operation.cleaning_up),
            refused=refused_actions(parts, host) if host is not None and not operation.active else {},
            can_resume=operation.can_resume,
            erases=operation.active and parts.sequencer.will_erase(operation),
            host=single_host_view(parts, host) if host is not None else None,
            system=running_system(parts, host) if host is not None else None,
            note=read(lambda db: note_of(db, host)) if host is not None else "",
            late=delay_of(parts, host, operation) if host is not None and operation.active else ON_TIME,
            names=[operation.hostname, *parts.monitoring.node_watch.reports()],
            lines=[activity_view(line) for line in lines],
            count=count,
            first=first,
            together=BLOCK,
            level=level if level in (Level.WARNING, Level.ERROR) else Level.INFO,
            existing_node=parts.proxmox.access.section.existing_node,
        )

    @routes.get("/ops/<id:operation_id>/certificate")
    async def show_certificate(operation_id: int) -> Response:
        page = pages.open("operations/certificate.html")
        return page.draw(certificate=certificate_of(parts, OperationId(operation_id)))

    return routes
