"""`qm`, `pct`, and `pvesh` for guests (qemu-server 9.1, pve-container 6.1). Everything happens at once."""

import json
import math
import re
import sys
from contextlib import suppress
from itertools import chain
from typing import Any

from attrs import evolve

from deploy.lab.cluster.commands import backup_jobs, backups, virtual_machines, volumes
from deploy.lab.cluster.commands.guest_command import (
    Refused,
    find_guest,
    find_storage,
    noun,
    require_unlocked,
    split,
)
from deploy.lab.cluster.commands.replication import job_row
from deploy.lab.cluster.guests import ha, migration
from deploy.lab.cluster.guests.ha_rules import group_rows, rule_row
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.node.tasks import log_guest_task
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Guest
from deploy.lab.cluster.storage import contents, node_offer, space, transfers
from deploy.lab.runtime import true_time


def qm(machine: Machine, words: list[str]) -> int:
    if cluster_of(machine).read().faults.qm_warns:
        print("user config - ignore invalid privilege 'VM.Monitor'", file=sys.stderr, flush=True)
    if words[0] == "create" and "--archive" in words:
        return backups.qm_create(machine, words[1:])
    return _run(machine, "qemu", words)


def pct(machine: Machine, words: list[str]) -> int:
    if words[0] == "restore":
        return backups.pct_restore(machine, words[1:])
    return _run(machine, "lxc", words)


def pvesh(machine: Machine, words: list[str]) -> int:
    """Another node's part of the API is reached over SSH."""
    verb, path, *rest = words
    options = dict(zip(rest[::2], rest[1::2], strict=True))
    state = cluster_of(machine).read()
    if verb == "get":
        print(json.dumps(data_at(machine, state, path, options), separators=(",", ":")))
    elif path.endswith("/startall"):
        print(*start_all(machine, options["--vms"].split(","), force="--force" in options), sep="\n")
    elif path.endswith("/stopall"):
        stop_all(machine, options)
    elif path.startswith("/cluster/mapping/"):
        with cluster_of(machine).edit() as state:
            if verb == "delete":
                del state.mappings[path.rpartition("/")[2]]
            else:
                state.mappings[options["--id"]] = re.findall(r"node=([^,]+)", options["--map"])
    elif "--protected" in options:
        backups.set_protected(machine, path.partition("/content/")[2], options["--protected"])
    elif path.startswith("/cluster/ha/"):
        _change_rule(machine, verb, path.rpartition("/")[2], options)
    else:
        guest, action = _guest_at(state, path)
        vmid = str(guest.vmid)
        target = [options.pop("--target")] if action == "migrate" else []
        restarts = options.pop("--restart", "0") == "1" and guest.status == "running"
        if restarts:
            _change(machine, guest.node, guest.type, ["shutdown", vmid, "--timeout", "180"])
        _change(machine, guest.node, guest.type, [action, vmid, *target, *chain(*options.items())])
        if restarts:
            _change(machine, target[0], guest.type, ["start", vmid])
    return 0


def start_all(machine: Machine, vmids: list[str] | None = None, *, force: bool = False) -> list[str]:
    """Start the guests with `onboot`, those of HA only if `vmids` names them. Returns the failures."""
    state = cluster_of(machine).read()
    node = machine.read().hostname
    failures = []
    # An ignored service is like a guest without HA (pve-ha-manager, Config.pm).
    managed = {str(resource.vmid) for resource in state.ha_resources if resource.state != "ignored"}
    for guest in _in_start_order(state):
        vmid = str(guest.vmid)
        is_chosen = vmid not in managed if vmids is None else vmid in vmids
        is_wanted = is_chosen and (force or guest.config.get("onboot") == "1") and guest.status != "running"
        try:
            if guest.node == node and is_wanted and not guest.template:
                _change(machine, node, guest.type, ["start", vmid])
        except Refused as refusal:
            failures.append(f"Starting {'CT' if guest.type == 'lxc' else 'VM'} {vmid} failed: {refusal}")
    return failures


def free(machine: Machine, words: list[str]) -> int:
    """`free -b`."""
    total, used = node_offer.memory(cluster_of(machine).read(), machine.read().hostname)
    print(f"  total used free shared buff/cache available\nMem: {total} {used} 0 0 0 {total - used}")
    return 0


def data_at(machine: Machine, state: ClusterState, path: str, options: dict[str, str]) -> Any:
    """Return the reply of `pvesh get`. Raises `Refused`."""
    match path:
        case backup_jobs.PATH:
            return backup_jobs.rows(cluster_of(machine).pve)
        case "/storage":
            return [node_offer.sent_definition(state, listed_storage) for listed_storage in state.storages]
        case "/cluster/ha/status/current":
            return ha.status_rows(state, machine.read().hostname)
        case "/cluster/replication":
            return [job_row(job) for job in state.replication]
        case "/cluster/ha/rules" if not state.release.has_ha_rules:
            raise Refused(f"No 'get' handler defined for '{path}'")
        case "/cluster/ha/groups" if not state.release.has_ha_rules:
            return group_rows(state)
        case "/cluster/ha/rules":
            return [rule_row(order, rule) for order, rule in enumerate(state.ha_rules, 1)]
        case "/cluster/ha/groups":
            raise Refused("cannot index groups: ha groups have been migrated to rules")
    if asked := re.fullmatch(r"/nodes/([^/]+)/storage", path):
        if asked[1] not in state.nodes:
            raise Refused(f"no such cluster node '{asked[1]}'")
        if "--storage" not in options:
            return [space.listed(state, asked[1], storage) for storage in state.storages]
        storage = find_storage(state, asked[1], options["--storage"])
        return [{"storage": storage.storage, "active": 1, **space.status(state, asked[1], storage)}]
    if listed := re.fullmatch(r"/nodes/([^/]+)/storage/([^/]+)/content", path):
        rows = volumes.content(state, listed[1], find_storage(state, listed[1], listed[2]))
        return [row for row in rows if options.get("--content", row["content"]) == row["content"]]
    if path.endswith("/tasks"):  # It only has the starts of a guest.
        node = path.split("/")[2]
        kind = options["--typefilter"]
        vmid = int(options["--vmid"])
        numbers = range(state.starts.count(vmid), 0, -1)[: int(options["--limit"])]
        return [
            {"upid": f"UPID:{node}:{number:08X}:00000000:00000000:{kind}:{vmid}:root@pam:"}
            for number in numbers
        ]
    if path.endswith("/vzdump/extractconfig"):
        return backups.extract_config(state, path.split("/")[2], options["--volume"])
    guest, action = _guest_at(state, path)
    if action == "current":
        return {"status": guest.status, "vmid": guest.vmid}
    if guest.type == "lxc" and not state.release_of(guest.node).has_container_preconditions:
        raise Refused(f"No 'get' handler defined for '{path}'")
    return migration.preconditions(state, guest)


def _guest_at(state: ClusterState, path: str) -> tuple[Guest, str]:
    found = re.fullmatch(r"/nodes/([^/]+)/(qemu|lxc)/(\d+)/(?:status/)?(migrate|current|start)", path)
    assert found is not None, f"not simulated: {path}"
    node, kind, vmid, action = found.groups()
    if node not in state.nodes or not state.nodes[node].online:
        raise Refused("ssh: connect to host: No route to host\nproxy handler failed")
    return find_guest(state, node, kind, vmid), action


def _change_rule(machine: Machine, verb: str, name: str, options: dict[str, str]) -> None:
    with cluster_of(machine).edit() as state:
        rule = next(rule for rule in state.ha_rules if rule.rule == name)
        if verb == "delete":
            state.ha_rules.remove(rule)
        else:
            rule.nodes = options["--nodes"].split(",")


def stop_all(machine: Machine, options: dict[str, str]) -> None:
    """Shut down the guests in `--vms`, in reverse start order.

    A guest that does not shut down is only logged.
    """
    assert options["--force-stop"] == "0", "provd never stops a guest hard"
    state = cluster_of(machine).read()
    node = machine.read().hostname
    for guest in reversed(_in_start_order(state)):
        if guest.node == node and str(guest.vmid) in options["--vms"].split(","):
            with suppress(Refused):
                _change(machine, node, guest.type, ["shutdown", str(guest.vmid)])


def _in_start_order(state: ClusterState) -> list[Guest]:
    def rank(guest: Guest) -> tuple[float, int]:
        order = re.search(r"(?:^|order=)(\d+)", guest.config.get("startup", ""))
        return int(order[1]) if order else math.inf, guest.vmid

    return sorted(state.guests, key=rank)


def _list(machine: Machine, kind: str) -> None:
    for guest in cluster_of(machine).read().guests:
        if (guest.node, guest.type) == (machine.read().hostname, kind):
            name = guest.name or f"VM {guest.vmid}"
            print(
                guest.vmid,
                f"{guest.status} {name}" if kind == "lxc" else f"{name} {guest.status} 2048 8.00 0",
            )


def _run(machine: Machine, kind: str, words: list[str]) -> int:
    if words == ["list"]:
        _list(machine, kind)
        return 0
    if words[0] in virtual_machines.VERBS:
        return virtual_machines.run(machine, kind, words)
    for verb in ("shutdown", "start") if words[0] == "reboot" else words[:1]:
        _change(machine, machine.read().hostname, kind, [verb, *words[1:]])
    return 0


def _change(machine: Machine, node: str, kind: str, words: list[str]) -> None:
    """Raises `Refused`."""
    verb, vmid, *rest = words
    failure = ""
    with cluster_of(machine).edit() as state:
        guest = find_guest(state, node, kind, vmid)
        is_managed = any(
            resource.sid.endswith(f":{vmid}") and resource.state == "started"
            for resource in state.ha_resources
        )
        match verb:
            case "status":
                print(f"status: {guest.status}")
            case "start":
                if guest.config.get("lock") != "suspended":
                    require_unlocked(guest)
                if guest.status == "running" and not is_managed:
                    raise Refused(f"{noun(guest)} {vmid} already running")
                if guest.starts_on and node not in guest.starts_on:
                    raise Refused("start failed: a device does not exist")
                if problem := next(node_offer.start_problems(state, guest, node), ""):
                    raise Refused(problem)
                guest.status = "running"
                guest.config = guest.config | guest.pending
                guest.pending = {}
                state.starts.append(guest.vmid)
                log_guest_task(state, guest, verb)
            case "shutdown":
                assert "--forceStop" not in rest, "provd never stops a guest hard"
                assert not is_managed or rest, "HA stops a guest hard after a while"
                if kind == "lxc" and guest.status == "stopped":
                    raise Refused(f"CT {vmid} not running")
                if not guest.shuts_down:
                    raise Refused("VM quit/powerdown failed - got timeout")
                guest.status = "stopped"
                log_guest_task(state, guest, verb)
            case "migrate":
                failure = _migrate(state, guest, rest[0], split(rest)[1])
            case _:
                raise AssertionError(f"not simulated: {words}")
    if failure:
        raise Refused(f"ERROR: {failure}\nmigration aborted")


def _migrate(state: ClusterState, guest: Guest, target: str, options: dict[str, str]) -> str:
    """Returns the error of a failure that has changed the state."""
    if target == guest.node:
        raise Refused("400 Parameter verification failed.\ntarget: target is local node.")
    if target not in state.nodes:
        raise Refused(f"no such cluster node '{target}'")
    require_unlocked(guest)
    online = guest.status != "stopped"
    if online and guest.type == "lxc":
        raise Refused("can't migrate running container without --online or --restart")
    if online and options.get("online") != "1":
        raise Refused("can't migrate running VM without --online")
    force = options.get("force") == "1"
    pairs = options.get("target-storage" if guest.type == "lxc" else "targetstorage", "")
    mapped = transfers.mapped(state, guest, dict(re.findall(r"([^,:]+):([^,]+)", pairs)))
    arriving = {key: f"{name}:{guest.config[key].partition(':')[2]}" for key, name in mapped.items()}
    for key, value in arriving.items():
        kinds = [contents.storage_of(state, setting).type for setting in (guest.config[key], value)]
        if not online and kinds.count("zfspool") == 1:
            raise Refused(f"ERROR: cannot migrate from storage type '{kinds[0]}' to '{kinds[1]}'")
    there = evolve(guest, config=guest.config | arriving)
    if problem := migration.refusal(state, there, target, online=online, force=force):
        raise Refused(
            f"2026-03-01 12:00:00 ERROR: migration aborted (duration 00:00:00): {problem}\nmigration aborted"
        )
    if not online and (failure := transfers.failed_import(state, there, target)):
        return failure
    for key, name in mapped.items():
        transfers.move_volume(state, guest, key, name, target)
    moved = {key: guest.config.pop(key) for key in mapped}
    ha.move_guest(state, guest.vmid, target, migrated_at=true_time())
    guest.config |= moved
    print(f"2026-03-01 12:00:00 migration finished successfully (duration 00:00:00) of {guest.vmid}")
    return ""
