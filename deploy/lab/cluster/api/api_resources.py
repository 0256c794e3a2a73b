"""Other resources of a node: HA rules or groups, Ceph daemons, storages.

Follows PVE::API2::HA::Rules, ::Groups, PVE::API2::Cluster::Ceph and PVE::API2::Storage::Config of PVE 8 and
9.
"""

from typing import Any

from deploy.lab.cluster.api.request import Request
from deploy.lab.cluster.commands.options import boolean, integer, text
from deploy.lab.cluster.guests.ha_rules import group_rows, rule_row
from deploy.lab.cluster.node.tickets import ApiError
from deploy.lab.cluster.state import ClusterState, HaRule
from deploy.lab.cluster.storage import node_offer

NO_CEPH = "binary not installed: /usr/bin/ceph-mon"


def rules(request: Request) -> Any:
    _only_with_rules(request)
    return [rule_row(number, rule) for number, rule in enumerate(request.state.ha_rules, 1)]


def change_rule(request: Request) -> None:
    """Change its nodes and resources. Missing parameters keep their values."""
    _only_with_rules(request)
    optional = dict.fromkeys(("nodes", "resources", "comment", "digest", "affinity", "delete"), text)
    values = request.checked(
        {"type": text}, optional | {"strict": boolean, "disable": boolean, "order": integer}
    )
    with request.view.cluster.edit() as state:
        rule = _find(state, request.arguments["rule"])
        if rule.type != values["type"]:
            raise ApiError(400, f"rule '{rule.rule}' has type '{rule.type}', not '{values['type']}'")
        if "nodes" in values:
            rule.nodes = str(values["nodes"]).split(",")
        if "resources" in values:
            rule.resources = str(values["resources"]).split(",")
        rule.strict = bool(values.get("strict", rule.strict))


def delete_rule(request: Request) -> None:
    _only_with_rules(request)
    with request.view.cluster.edit() as state:
        state.ha_rules.remove(_find(state, request.arguments["rule"]))


def groups(request: Request) -> Any:
    _only_with_groups(request, "index groups")
    return group_rows(request.state)


def change_group(request: Request) -> None:
    _only_with_groups(request, "update group")
    optional = dict.fromkeys(("nodes", "comment", "digest", "delete"), text)
    values = request.checked({}, optional | {"restricted": boolean, "nofailback": boolean})
    with request.view.cluster.edit() as state:
        group = _find(state, request.arguments["group"], "group")
        if "nodes" in values:
            group.nodes = str(values["nodes"]).split(",")
        group.strict = bool(values.get("restricted", group.strict))
        group.nofailback = bool(values.get("nofailback", group.nofailback))


def delete_group(request: Request) -> None:
    _only_with_groups(request, "delete group")
    with request.view.cluster.edit() as state:
        state.ha_rules.remove(_find(state, request.arguments["group"], "group"))


def ceph_metadata(request: Request) -> Any:
    """One monitor, manager and OSD on every node that has Ceph."""
    nodes = _ceph_nodes(request, request.view.node)
    version = {"str": "19.2.3", "parts": ["19", "2", "3"]}

    def daemons() -> dict[str, Any]:
        return {f"{name}@{name}": {"name": name, "hostname": name} for name in nodes}

    return {
        "mon": daemons(),
        "mgr": daemons(),
        "mds": {},
        "osd": [{"id": number, "hostname": name} for number, name in enumerate(nodes)],
        "node": {name: {"version": version, "buildcommit": "c92aebb2"} for name in nodes},
    }


def ceph_services(request: Request) -> Any:
    """The services of one kind in the whole cluster, as one node lists them."""
    nodes = _ceph_nodes(request, request.arguments["node"])
    kind = request.arguments["kind"]
    if kind != "osd":
        return [{"name": name, "host": name} for name in nodes if kind != "mds"]
    hosts = [
        {"type": "host", "name": name, "children": [{"type": "osd", "id": number, "host": name}]}
        for number, name in enumerate(nodes)
    ]
    return {"root": {"leaf": 0, "children": [{"type": "root", "name": "default", "children": hosts}]}}


def _ceph_nodes(request: Request, asked: str) -> list[str]:
    """A node without Ceph's packages knows nothing about the others."""
    if asked not in request.state.ceph_nodes:
        raise ApiError(500, NO_CEPH)
    return request.state.ceph_nodes


def storages(request: Request) -> Any:
    """List the storage definitions. Inaccessible ones are omitted silently."""
    return [
        node_offer.sent_definition(request.state, storage)
        for storage in request.state.storages
        if request.caller.may("Datastore.Audit", f"/storage/{storage.storage}")
    ]


def mappings(request: Request) -> Any:
    """List the resource mappings. Inaccessible ones are omitted silently."""
    return [
        {"id": key, "map": [f"node={name}" for name in nodes]}
        for key, nodes in request.state.mappings.items()
        if request.caller.may("Mapping.Audit", "/mapping")
    ]


def _find(state: ClusterState, name: str, kind: str = "rule") -> HaRule:
    found = next((rule for rule in state.ha_rules if rule.rule == name), None)
    if found is None:
        raise ApiError(500, f"no such ha {kind} '{name}'")
    return found


def _only_with_rules(request: Request) -> None:
    if not request.state.release.has_ha_rules:
        path = f"/cluster/ha/rules/{request.arguments.get('rule', '')}".rstrip("/")
        raise ApiError(501, f"Method '{request.method} {path}' not implemented")


def _only_with_groups(request: Request, what: str) -> None:
    if request.state.release.has_ha_rules:
        raise ApiError(500, f"cannot {what}: ha groups have been migrated to rules")
