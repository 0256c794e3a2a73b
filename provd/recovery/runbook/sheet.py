"""Writes the recovery sheet. It quotes no error and no configuration file, which can contain secrets."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Annotated, TypedDict

from provd.admin.self_backup.nodes import DIRECTORY
from provd.admin.self_backup.survival import NEEDED_OFFLINE
from provd.domain.guests.infrastructure_guests import GuestRole, RoleEvidence
from provd.domain.recovery.forecast.result import BackupPlace, Failure, NodeForecast, Severity
from provd.domain.text.wording import listed
from provd.provisioning.manual_install.sheet.disks import SparedDisk, spared_disks
from provd.recovery.runbook.facts import ClusterFacts, RunbookNode
from provd.recovery.runbook.steps import RecoveryStep, steps_for
from provd.store.admin.self_backup import DestinationKind
from provd.store.database import timestamp

_CREDENTIALS = re.compile(r"(?<=://).*@|(?<=^//).*@|^[^/]*@|\?.*|[,;&# ]\w+=.*")


class RecoverySheetNode(TypedDict):
    name: str
    address: str
    """With its prefix length, if that is saved. Empty: unknown."""
    details: Sequence[str]
    """Its gateway, DNS server, VLAN, release and file system, as far as they are known."""
    disks: Sequence[SparedDisk]
    """Keep these. Empty: provd does not know them."""
    unsaved: str
    """The guests and volumes that are in no known backup or replica if the machine is lost."""


class RecoverySheetList(TypedDict):
    name: str
    """servers, backups, copies or ready."""
    title: str
    lines: Sequence[str]


class RecoverySheet(TypedDict):
    cluster: str
    at: Annotated[str, datetime]
    dashboard: str
    ssh_port: int
    warnings: Sequence[str]
    legend: str
    """How to read the commands."""
    steps: Sequence[RecoveryStep]
    nodes: Sequence[RecoverySheetNode]
    lists: Sequence[RecoverySheetList]


def recovery_sheet(facts: ClusterFacts) -> RecoverySheet:
    """Build the printable recovery sheet: warnings, steps, node details, and lists such as backups."""
    lists = (
        ("servers", "Servers, in the order of their start", list(_servers(facts))),
        ("backups", "Backups of the guests", list(_backups(facts)) or ["provd knows none."]),
        ("copies", "Backups of provd", list(_copies(facts)) or ["There are none."]),
        ("ready", "Keep ready", NEEDED_OFFLINE),
    )
    return RecoverySheet(
        cluster=facts.name,
        at=timestamp(facts.at),
        dashboard=without_credentials(facts.dashboard),
        ssh_port=facts.ssh_port,
        warnings=list(_warnings(facts)),
        legend="Run the commands as root on provd's machine."
        + (" NODE is the dead node, and ADDRESS its IP address." if facts.size > 1 else ""),
        steps=steps_for(facts),
        nodes=[_node(node) for node in facts.nodes],
        lists=[{"name": name, "title": title, "lines": lines} for name, title, lines in lists if lines],
    )


def without_credentials(location: str) -> str:
    """Return a URL or share address without its login, query and mount options."""
    return _CREDENTIALS.sub("", location)


def _warnings(facts: ClusterFacts) -> Iterator[str]:
    """Yield warnings about missing nodes, forecasts or configuration backups, and about provd's survival."""
    if not facts.nodes:
        yield "provd knows no node yet. Connect your cluster, and print this sheet then."
    elif facts.size > len(facts.nodes):
        yield f"This sheet has only {len(facts.nodes)} of the {facts.size} nodes. Import the others."
    if old := [node.name for node in facts.nodes if node.forecast.problem or not node.forecast.scenarios]:
        yield f"There is no current forecast for {listed(old)}, so this sheet can be wrong or incomplete."
    if fatal := [node.name for node in facts.nodes if node.severities("provd") - {Severity.NOTE}]:
        yield f"provd itself may not survive the death of {listed(fatal)}. See the page Recovery."
    if bare := [node.name for node in facts.nodes if not node.installer.has_settings]:
        yield f"provd has no readable configuration backup of {listed(bare)}."


def _node(node: RunbookNode) -> RecoverySheetNode:
    """Build a node's entry on the sheet: address, installer settings, disks to keep and unsaved data."""
    facts = node.installer
    address = node.installer.address
    details = [
        *([f"gateway {address.gateway}", f"DNS {address.dns}"] if address else []),
        facts.tag and f"VLAN {facts.tag}",
        "LACP" if facts.lacp else "",
        facts.release and f"Proxmox VE {facts.release}",
        " ".join(filter(None, [facts.layout.filesystem, facts.layout.raid])),
    ]
    return RecoverySheetNode(
        name=node.name,
        address=str(address.cidr) if address else node.reached_at,
        details=[detail for detail in details if detail],
        disks=spared_disks(facts.disks),
        unsaved=listed(list(_unsaved(node.forecast))),
    )


def _unsaved(forecast: NodeForecast) -> Iterator[str]:
    """Yield a label for each guest that has volumes without a copy if the whole machine is lost.

    The label names those volumes, unless all of the guest's volumes are affected.
    """
    scenario = forecast.scenario(Failure.MACHINE)
    for guest in scenario.guests if scenario else ():
        if keys := [volume.key for volume in guest.volumes if not volume.is_saved]:
            yield guest.label + ("" if len(keys) == len(guest.volumes) else f" ({listed(keys)})")


def _servers(facts: ClusterFacts) -> Iterator[str]:
    """Yield one line per infrastructure guest, with its node, its roles and its addresses."""
    guests = defaultdict[int, list[GuestRole]](list)
    for server in facts.infrastructure_guests:
        guests[server.vmid].append(server)
    for vmid, roles in guests.items():
        jobs = [("probably " if role.proof is RoleEvidence.NAME else "") + role.job for role in roles]
        about = dict.fromkeys([*jobs, *(role.address for role in roles if role.address)])
        yield f"{roles[0].label} on {facts.homes.get(vmid, 'an unknown node')}: {', '.join(about)}"


def _backups(facts: ClusterFacts) -> Iterator[str]:
    """Yield one line per backup storage: its location, what it depends on, and whether it is encrypted."""
    places = defaultdict[str, list[tuple[str, BackupPlace]]](list)
    for node in facts.nodes:
        for place in node.forecast.backup_places:
            places[f"{place.storage} ({place.kind}): {without_credentials(place.location)}"].append(
                (node.name, place)
            )
    for line, seen in places.items():
        if servers := dict.fromkeys(server for _, place in seen for server in place.infrastructure_guests):
            line += f"; needs {listed(servers)}"
        if nodes := dict.fromkeys(name for name, place in seen if Failure.MACHINE not in place.survives):
            line += f"; can die with {listed(nodes)}"
        yield line + ("; encrypted, so keep its key" if any(place.is_encrypted for _, place in seen) else "")


def _copies(facts: ClusterFacts) -> Iterator[str]:
    """Yield one line per backup of provd: its location, its date, and whether it can die with provd."""
    for copy in facts.copies:
        place = (
            f"{copy.name}:{DIRECTORY}"
            if copy.kind is DestinationKind.NODE
            else without_credentials(copy.name)
        )
        yield f"{place}, {copy.taken_at:%Y-%m-%d}" + ("" if copy.is_elsewhere else "; can die with provd")
