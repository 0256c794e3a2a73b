"""Reads where HA may put its services, from groups (pve-ha-manager 4.0) or rules (5.0)."""

from collections.abc import Mapping, Sequence

from attrs import evolve, field, frozen

from provd.domain.guests.migration import Affinity
from provd.proxmox.api.client import HA_STATUS, ApiClient
from provd.proxmox.api.responses import parse, rows, unexpected
from provd.proxmox.read.cluster.survey import read_rule_replies


@frozen(kw_only=True)
class StatusRow:
    """A row of `/cluster/ha/status/current`. Only services have a `sid`."""

    sid: str = ""
    node: str = ""
    state: str = ""
    group: str = ""
    failback: bool = True


@frozen(kw_only=True)
class AffinityRow:
    """A row of `/cluster/ha/rules` or `/cluster/ha/groups`."""

    group: str = ""
    resources: str = ""
    nodes: str = ""
    affinity: str = ""
    strict: bool = False
    restricted: bool = False
    nofailback: bool = False
    disable: bool = False


@frozen
class _Service:
    maintenance_node: str = ""


@frozen
class _Manager:
    service_status: Mapping[str, _Service] = field(factory=dict)


@frozen
class _ManagerStatus:
    manager_status: _Manager = _Manager()


async def read_guests_to_move_back(api: ApiClient, node: str) -> frozenset[int]:
    """Return the IDs of the guests that HA moves back when the maintenance of `node` ends.

    Raises `ClusterFailed`.
    """
    path = "/cluster/ha/status/manager_status"
    manager = parse(_ManagerStatus, await api.get(path), f"{api.name}{path}").manager_status
    return frozenset(
        _vmid(sid) for sid, service in manager.service_status.items() if service.maintenance_node == node
    )


async def read_affinities(api: ApiClient) -> Mapping[int, Affinity]:
    """Return the placement rules of each guest that HA manages, by its ID. Raises `ClusterFailed`."""
    asked = f"{api.name}/cluster/ha"
    status = rows(await api.get(HA_STATUS), asked)
    rules = [row for reply in await read_rule_replies(api) for row in rows(reply, asked)]
    try:
        return affinities(
            [parse(StatusRow, row, asked) for row in status],
            [parse(AffinityRow, row, asked) for row in rules],
        )
    except ValueError as exc:
        raise unexpected(asked, f"unreadable rules: {exc}") from exc


def affinities(status: Sequence[StatusRow], rules: Sequence[AffinityRow]) -> Mapping[int, Affinity]:
    """Combine the enabled HA rules and groups into one `Affinity` per guest ID. Services in the state
    `ignored` are left out. Raises `ValueError` for an ID or a priority that is no number.
    """
    managed = {_vmid(row.sid): row for row in status if row.sid and row.state != "ignored"}
    by_vmid = {vmid: Affinity(node=row.node, failback=row.failback) for vmid, row in managed.items()}
    for rule in (rule for rule in rules if not rule.disable):
        named = {_vmid(sid) for sid in rule.resources.split(",") if sid}
        named |= {vmid for vmid, row in managed.items() if rule.group and row.group == rule.group}
        for vmid in named & by_vmid.keys():
            by_vmid[vmid] = _with_rule(by_vmid[vmid], rule, named - {vmid})
    return by_vmid


def _with_rule(affinity: Affinity, rule: AffinityRow, others: set[int]) -> Affinity:
    """Return `affinity` with one HA rule or group applied.

    `others` are the other guests that the rule names.
    """
    if rule.group:
        affinity = evolve(affinity, failback=not rule.nofailback)
    if rule.nodes:
        if rule.affinity == "negative":
            avoided = frozenset(entry.strip().partition(":")[0] for entry in rule.nodes.split(","))
            return evolve(affinity, avoided=avoided, strict=rule.strict)
        entries = (entry.strip().partition(":") for entry in rule.nodes.split(","))
        priorities = {name: int(priority or 0) for name, _, priority in entries}
        return evolve(affinity, priorities=priorities, strict=rule.strict or rule.restricted)
    if rule.affinity == "negative":
        return evolve(affinity, apart=affinity.apart | others)
    return evolve(affinity, together=affinity.together | others)


def _vmid(sid: str) -> int:
    return int(sid.rpartition(":")[2])
