"""The API for files that define all hosts, and for Ansible and ssh."""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Annotated, TypedDict

from quart import Blueprint, Response, g

from provd.domain.hosts import Host
from provd.domain.provisioning.hidden_secrets import SECRET_FIELDS
from provd.domain.text.secrets import MASK
from provd.parts import Parts
from provd.provisioning.hosts.declared import (
    DeclaredHosts,
    FieldChange,
    HostChange,
    HostsFile,
    HostsPlan,
    definition_of,
)
from provd.provisioning.hosts.known_hosts import known_hosts
from provd.provisioning.hosts.register import HostDefinition
from provd.store import hosts
from provd.web.hosts.host_views import for_visitor, sees_secrets
from provd.web.http.endpoints import Media, endpoint


class ExportView(TypedDict):
    hosts: Sequence[Annotated[Mapping[str, object], HostDefinition]]


class FieldChangeView(TypedDict):
    name: str
    before: object
    after: object


class _ChangedHost(TypedDict):
    hostname: str
    is_new: bool


class HostChangeView(_ChangedHost, total=False):
    fields: Sequence[FieldChangeView]
    problem: str
    """Why it is not possible."""


class PlanView(TypedDict):
    plan: str
    """Send it with `apply` to get exactly these changes or none."""
    changes: Sequence[HostChangeView]
    unlisted: Sequence[str]
    """Registered hosts that are not in the file. They stay as they are."""
    notes: Sequence[str]
    """Where a host differs from what the file suggests, and stays so."""
    next_steps: Sequence[str]
    """How the changes get onto the machines, as sentences."""


Inventory = Mapping[str, object]


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that export and apply the definitions of all hosts, and export them for tools."""
    api = Blueprint("declared_hosts", __name__, url_prefix="/api/hosts")
    declared = DeclaredHosts(parts.provisioning.registry, parts.server_types, parts.app_state)

    @api.get("/export")
    @endpoint
    async def export_hosts() -> ExportView:
        """Export the definitions of all hosts.

        `apply` accepts this document, also on another provd.
        """
        found = parts.store.read(lambda db: [definition_of(db, host) for host in hosts.everyone(db)])
        return {
            "hosts": [
                {key: for_visitor(value) if isinstance(value, dict) else value for key, value in host.items()}
                for host in found
            ]
        }

    @api.post("/apply")
    @endpoint
    async def apply_hosts(
        body: HostsFile,
        *,
        dry_run: Annotated[bool, "Only show the changes."] = False,
        plan: Annotated[str | None, "Only make the changes of this plan, from a dry run."] = None,
    ) -> PlanView:
        """Register and change hosts as defined in a file.

        A MAC address identifies a host. All changes are made, or none. This never starts a rebuild and never
        removes a host. Hosts without `serial`, `protected`, `address` or `disks` in the file keep their own,
        and all keep what provd has learned, unless the file names other values.
        """
        if dry_run:
            return plan_view(await declared.plan(body.hosts, g.actor))
        return plan_view(await declared.apply(body.hosts, g.actor, plan))

    @api.get("/ansible-inventory")
    @endpoint
    async def show_ansible_inventory() -> Inventory:
        """List all hosts as a dynamic inventory for Ansible.

        The groups are `state_…` and `server_type_…`.
        """
        return ansible_inventory(parts.store.read(hosts.everyone), parts.config.ssh.port)

    @api.get("/known-hosts")
    @endpoint
    async def show_known_hosts() -> Annotated[Response, Media("text/plain")]:
        """List the pinned SSH host keys of all ready hosts and all nodes, as lines for `known_hosts`."""
        text = parts.store.read(lambda db: known_hosts(db, parts.config, parts.server_types))
        return Response(text, content_type="text/plain; charset=utf-8")

    return api


def plan_view(plan: HostsPlan) -> PlanView:
    """Return the API view of the changes that applying a hosts file makes."""
    return {
        "plan": plan.id,
        "changes": [_change_view(change) for change in plan.changes],
        "unlisted": plan.unlisted,
        "notes": plan.notes,
        "next_steps": plan.next_steps,
    }


def ansible_inventory(found: Sequence[Host], ssh_port: int = 22) -> Inventory:
    """Return the hosts as an Ansible inventory, grouped by state and by server type.

    It has the format of inventory scripts (docs.ansible.com, "Developing dynamic inventory").
    """
    groups: dict[str, list[str]] = defaultdict(list)
    variables: dict[str, Mapping[str, object]] = {}
    for host in found:
        address = host.ip or (host.options.address.cidr.ip if host.options.address else None)
        variables[host.hostname] = {
            **({"ansible_host": str(address)} if address else {}),
            "ansible_port": ssh_port,
            "ansible_user": "root",
            "provd_id": host.id,
            "provd_mac": str(host.mac),
        }
        for group in (f"state_{host.state}", f"server_type_{host.server_type}"):
            # Ansible warns about other characters in the names of groups.
            groups[re.sub(r"\W", "_", group, flags=re.ASCII)].append(host.hostname)
    return {
        "_meta": {"hostvars": variables},
        "all": {"children": ["ungrouped", *groups]},
        **{group: {"hosts": names} for group, names in groups.items()},
    }


def _change_view(change: HostChange) -> HostChangeView:
    return {
        "hostname": change.hostname,
        "is_new": change.is_new,
        "fields": [_field_view(field) for field in change.fields],
        "problem": change.problem,
    }


def _field_view(field: FieldChange) -> FieldChangeView:
    is_hidden = field.name.startswith(SECRET_FIELDS) and not sees_secrets()
    before = MASK if is_hidden and field.before is not None else field.before
    return {"name": field.name, "before": before, "after": field.after}
