"""HA's rules and groups, as the API and `pvesh` list them."""

from typing import Any

from deploy.lab.cluster.state import ClusterState, HaRule

NODE_AFFINITY = "node-affinity"


def group_rows(state: ClusterState) -> list[dict[str, Any]]:
    return [
        {
            "group": rule.rule,
            "type": "group",
            "nodes": ",".join(rule.nodes),
            "restricted": int(rule.strict),
            "nofailback": int(rule.nofailback),
        }
        for rule in state.ha_rules
        if rule.type == NODE_AFFINITY
    ]


def rule_row(order: int, rule: HaRule) -> dict[str, Any]:
    own: dict[str, Any] = (
        {"nodes": ",".join(rule.nodes), "strict": int(rule.strict)} if rule.type == NODE_AFFINITY else {}
    )
    if rule.type != NODE_AFFINITY or rule.affinity != "positive":
        own["affinity"] = rule.affinity
    return {
        "rule": rule.rule,
        "type": rule.type,
        "resources": ",".join(rule.resources),
        "order": order,
        "digest": "0" * 40,
        **own,
    }
