"""`ha-manager`: status and maintenance mode, for which there is no API."""

import re
import sys

from deploy.lab.cluster.commands.guest_command import split
from deploy.lab.cluster.commands.pvecm import DIED, PMXCFS_DOWN
from deploy.lab.cluster.corosync.status import Partition
from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import HaResource
from deploy.lab.runtime import true_time

USAGE = "USAGE: ha-manager <COMMAND> [ARGS] [OPTIONS]\n"
MAINTENANCE = "ha-manager crm-command node-maintenance"


def ha_manager(machine: Machine, words: list[str]) -> int:
    """Returns the exit status."""
    if not machine.read().pve_cluster:
        sys.stderr.write(PMXCFS_DOWN)
        return 111
    match words:
        case ["status", *_]:
            return _show_status(machine)
        case ["crm-command", "node-maintenance", ("enable" | "disable") as verb, *rest]:
            if len(rest) != 1:
                amount = "not enough" if not rest else "too many"
                return _die(f"400 {amount} arguments\n{MAINTENANCE} {verb} <node>")
            return _set_maintenance(machine, rest[0], enabled=verb == "enable")
        case ["crm-command", "disarm-ha", "freeze"] | ["crm-command", "arm-ha"] if (
            cluster_of(machine).read().release_of(machine.read().hostname).shows_fencing
        ):
            return _set_disarmed(machine, disarmed=words[1] == "disarm-ha")
        case ["set", sid, "--state", wanted]:
            return _set_state(machine, sid, wanted)
        case ["set", sid, "--failback", ("0" | "1") as value]:
            return _set_failback(machine, sid, enabled=value == "1")
        case ["set", sid, "--delete", "failback"]:
            return _set_failback(machine, sid, enabled=True)
        case ["add", sid, *rest]:
            options = {"comment": "", "state": "started"} | split(rest)[1]
            return _add(machine, sid, options["comment"]) or _set_state(machine, sid, options["state"])
        case ["remove", sid]:
            return _remove(machine, sid)
        case []:
            return _die(f"ERROR: no command specified\n{USAGE.rstrip()}")
    return _die(f"ERROR: unknown command 'ha-manager {' '.join(words)}'\n{USAGE.rstrip()}")


def _set_disarmed(machine: Machine, *, disarmed: bool) -> int:
    with cluster_of(machine).edit() as state:
        if not state.quorate:
            return _die("cfs-lock 'domain-ha' error: no quorum!")
        state.ha_disarmed = disarmed
        ha.wake_master(state, true_time())
    return 0


def _add(machine: Machine, sid: str, comment: str) -> int:
    with cluster_of(machine).edit() as state:
        guest = next((guest for guest in state.guests if sid.endswith(f":{guest.vmid}")), None)
        if guest is None:
            return _die(f"resource '{sid}' does not exist in cluster")
        if any(resource.sid == sid for resource in state.ha_resources):
            return _die(f"create resource failed: resource ID '{sid}' already defined")
        state.ha_resources.append(HaResource(sid=sid, node=guest.node, state="stopped", comment=comment))
    return 0


def _remove(machine: Machine, sid: str) -> int:
    with cluster_of(machine).edit() as state:
        if all(resource.sid != sid for resource in state.ha_resources):
            return _die(f"cannot delete service '{sid}', not HA managed!")
        state.ha_resources = [resource for resource in state.ha_resources if resource.sid != sid]
    return 0


def _set_state(machine: Machine, sid: str, wanted: str) -> int:
    with cluster_of(machine).edit() as state:
        for resource in state.ha_resources:
            if resource.sid == sid:
                if resource.state == "error" and wanted != "disabled":
                    return _die(f"service '{sid}' in error state, must be disabled and fixed first")
                resource.state = wanted
                for guest in (guest for guest in state.guests if sid.endswith(f":{guest.vmid}")):
                    if wanted in ("stopped", "disabled"):
                        guest.status = "stopped"
                    elif wanted == "started" and guest.status == "stopped" and state.is_powered(guest.node):
                        ha.start_service(state, resource, guest)
                return 0
    return _die(f"update resource failed: no such resource '{sid}'")


def _set_failback(machine: Machine, sid: str, *, enabled: bool) -> int:
    with cluster_of(machine).edit() as state:
        if not state.release_of(machine.read().hostname).has_ha_rules:
            return _die("Unknown option: failback\n400 unable to parse option")
        if not state.quorate:
            return _die("update resource failed: cfs-lock 'domain-ha' error: no quorum!")
        for resource in state.ha_resources:
            if resource.sid == sid:
                if resource.state == "error":
                    return _die(f"service '{sid}' in error state, must be disabled and fixed first")
                resource.failback = enabled
                return 0
    return _die(f"update resource failed: no such resource '{sid}'")


def _show_status(machine: Machine) -> int:
    for row in ha.status_rows(cluster_of(machine).read(), machine.read().hostname):
        print(f"{row['type']} {row['status']}")
    return 0


def _set_maintenance(machine: Machine, node: str, *, enabled: bool) -> int:
    """Only requests it. The services are still there when this returns."""
    if re.fullmatch(r"[A-Za-z0-9-]+", node) is None:
        return _die(
            "400 Parameter verification failed.\n"
            "node: invalid format - value does not look like a valid node name\n"
            f"{MAINTENANCE} {'enable' if enabled else 'disable'} <node>"
        )
    cluster = cluster_of(machine)
    state = cluster.read()
    if node not in state.nodes:
        return _die(f"no such cluster node '{node}'")
    if not (machine.read().corosync and Partition(state, machine.read().hostname).quorate):
        return _die("cfs-lock 'domain-ha' error: no quorum!")
    is_new = enabled and node not in state.ha_maintenance
    if is_new and state.release_of(machine.read().hostname).refuses_maintenance:
        refusal = f"cannot enable maintenance mode for node '{node}'"
        if state.ha_disarmed:
            return _die(f"{refusal} - HA stack is disarmed")
        if not state.nodes[node].online:
            return _die(f"{refusal} - node is not online")
    with cluster.edit() as changed:
        set_mode = ha.enter_maintenance if enabled else ha.leave_maintenance
        set_mode(changed, node, true_time())
        ha.wake_master(changed, true_time())
    return 0


def _die(words: str) -> int:
    sys.stderr.write(f"{words}\n")
    return DIED
