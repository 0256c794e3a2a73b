"""Explains why Proxmox VE would refuse to migrate a guest to a node, from `/nodes/N/TYPE/ID/migrate`."""

import json
from collections.abc import Iterator, Mapping
from typing import Any

from provd.domain.guests.migration import Affinity
from provd.domain.text.untrusted_json import one_line


def refused_targets(preconditions: Mapping[str, Any], rules: Affinity) -> Mapping[str, str]:
    """Return the reason for each node that the preconditions refuse as a target.

    The reason is empty if only HA rules object that provd's plan checks itself. Raises `ValueError`.
    """
    # Virtual machines have the first spelling, and also list the allowed nodes there, without reasons.
    nodes = preconditions.get("not_allowed_nodes") or preconditions.get("not-allowed-nodes") or {}
    try:
        return {
            node: one_line(" and ".join(_reasons(node, why, rules)), 500)
            for node, why in nodes.items()
            if why
        }
    except (AttributeError, KeyError, TypeError) as exc:
        raise ValueError(f"refused nodes: {one_line(json.dumps(nodes))}") from exc


def _reasons(node: str, why: Mapping[str, Any], rules: Affinity) -> Iterator[str]:
    """Yield a clause for each objection to `node`, except the HA rules that provd's plan checks itself."""
    for kind, details in why.items():
        causes = {blocker["cause"] for blocker in details} if kind == "blocking-ha-resources" else set()
        if causes and causes <= {"resource-affinity", "node-affinity"}:
            # The plan knows where other services will be, and maintenance ends a mere preference.
            if "node-affinity" in causes and rules.strict and rules.priority(node) < 0:
                yield f"its HA rules exclude {node}"
        elif kind in ("unavailable_storages", "unavailable-resources"):
            yield f"{node} lacks some of its storages and devices ({', '.join(details)})"
        elif kind == "guest-identity-unsupported":
            yield _too_old(node, details.get("version"), details["required-version"])
        else:
            yield f"Proxmox VE refuses {node} as its target ({kind}: {json.dumps(details)})"


def _too_old(node: str, version: str | None, required: str) -> str:
    """Return the message for a target whose pve-manager is too old for the guest's identity, with the fix."""
    needs = f"its identity needs pve-manager {required}"
    update = f"update {node} first, with `provd host update {node.lower()} --no-restart`"
    if version is None:
        return f"{needs}, but {node} reports no version: start pvestatd there, or {update}"
    return f"{needs}, but {node} has {version}: {update}"
