"""The recovery sheet, as a page and in the API."""

from quart import Blueprint, Response

from provd.parts import Parts
from provd.provisioning.manual_install.sheet.collect import for_host
from provd.provisioning.manual_install.sheet.sheet import SheetFacts
from provd.recovery.runbook.facts import ClusterFacts, RunbookNode
from provd.recovery.runbook.sheet import RecoverySheet, recovery_sheet
from provd.store import hosts
from provd.store.database import now
from provd.store.guests import known_guests
from provd.web.http.endpoints import endpoint
from provd.web.rendering import Pages


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the routes of the recovery sheet, which has the addresses and steps for when a node dies."""
    routes = Blueprint("recovery_sheet", __name__)

    @routes.get("/api/recovery/sheet")
    @endpoint
    async def show_recovery_sheet() -> RecoverySheet:
        """Show the addresses, disks, backups and steps for the day when a node dies. It has no secret."""
        return recovery_sheet(await _facts(parts))

    @routes.get("/recovery/sheet")
    async def sheet_page() -> Response:
        page = pages.open("recovery/sheet.html")
        return page.draw(sheet=recovery_sheet(await _facts(parts)))

    return routes


async def _facts(parts: Parts) -> ClusterFacts:
    """Collect what the recovery sheet says about the cluster, each node, and the backups of provd."""
    last = parts.monitoring.cluster_monitor.last
    survey = last.survey if last is not None else None
    cluster = survey.cluster if survey is not None else None
    known = {host.hostname: host for host in parts.store.read(hosts.everyone)}
    addresses = {node.name.lower(): node.address for node in parts.proxmox.connection.remembered()}
    nodes = []
    for forecast in parts.recovery.forecasts.current():
        host = known.get(forecast.node.lower())
        facts = await for_host(parts.host_os.system_reader, survey, host, None) if host is not None else None
        # The facts for a new node have the address of another one.
        installer = facts if facts and not facts.is_new else SheetFacts(has_settings=False)
        nodes.append(RunbookNode(forecast, installer, addresses.get(forecast.node.lower(), "")))
    return ClusterFacts(
        at=now(),
        name=cluster.name if cluster is not None else "",
        dashboard=parts.config.dashboard_url,
        ssh_port=parts.config.ssh.port,
        nodes=nodes,
        size=max(len(nodes), len(addresses)),
        infrastructure_guests=parts.proxmox.connection.infrastructure_guests.all,
        homes={guest.vmid: guest.node for guest in parts.store.read_cached(known_guests.everyone)},
        copies=[place for place in parts.admin.self_backup.copies.places if place.taken_at is not None],
    )
