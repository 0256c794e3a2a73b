"""Runs the recovery forecast once, on a state that is deleted afterwards."""

import json
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

import trio
from attrs import evolve, frozen

from provd.admin.settings.layers import load_file
from provd.config.provisioning import Config
from provd.domain.errors import ClusterFailed, NotFound, OutsideFailed, ProfileFailed
from provd.domain.failures import NoAnswer
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import Fact
from provd.domain.recovery.forecast.gaps import Gap, gaps_of
from provd.domain.recovery.forecast.result import NodeForecast
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import counted, listed
from provd.first_look.advice import without_daemon_advice
from provd.first_look.login import open_login
from provd.first_look.nodes import Nodes
from provd.host_os.config_backup.read.layout import read_layout
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.parts import Parts
from provd.proxmox.read.own_guest import OwnGuest
from provd.proxmox.read.probe import each
from provd.store import hosts
from provd.store.host_changes import Change
from provd.system.keys import KeyPair
from provd.wiring import open_parts

MAJOR_RELEASES = ("8", "9")
LAYOUT_SECONDS = 60.0

Say = Callable[[str], None]


@frozen
class FirstLook:
    forecasts: Sequence[NodeForecast]
    gaps: Sequence[Gap]


async def take_first_look(destination: str, only: str | None, *, progress: Say, show: Say) -> FirstLook:
    """Log in with `ssh DESTINATION`, and return the forecast for that node's cluster, or `only` one node.

    `show` is called with each command before it runs. Raises `ProvdError`, also in an exception group.
    """
    progress(f"Logging in to {destination}")
    async with open_login(destination, show) as login:
        nodes = await Nodes.read(login)
        _require_forecast(nodes, only)
        names = [node.name for node in nodes.status.nodes]
        what = f"{counted(names, 'node')} of {nodes.status.name}" if nodes.status.name else login.node
        progress(f"Reading the disks, guests and storages of {what}")
        nodes.runtime.install()
        with TemporaryDirectory(prefix="provd-first-look-") as directory:
            async with open_parts(_configure(Path(directory), nodes), {}) as parts:
                forecasts = await _forecast(parts, nodes, progress)
    chosen = [forecast for forecast in forecasts if not only or forecast.node.lower() == only.lower()]
    chosen = without_daemon_advice(chosen)
    return FirstLook(chosen, without_daemon_advice(gaps_of(chosen)))


def _require_forecast(nodes: Nodes, only: str | None) -> None:
    """Raise `ProvdError` for an unknown release, a cluster without quorum, or if `only` is no node."""
    name = nodes.login.node
    status = nodes.status
    if nodes.release.partition(".")[0] not in MAJOR_RELEASES:
        raise ClusterFailed(
            f"{name} runs Proxmox VE {one_line(nodes.release)}, and this provd only knows the releases "
            f"{' and '.join(MAJOR_RELEASES)}"
        )
    if not status.quorate:
        offline = listed(sorted(node.name for node in status.nodes if not node.online)) or "none"
        raise ClusterFailed(
            f"{name} has no quorum, so it cannot tell what the cluster has (offline: {offline})",
            advice=["Check again when `pvecm status` says Quorate: Yes, or through another node"],
        )
    if only and only.lower() not in (node.name.lower() for node in status.nodes):
        known = listed(sorted(node.name for node in status.nodes), 20)
        raise NotFound(f"{only[:80]!r} is not a node of the cluster. It has {known}")


def _configure(directory: Path, nodes: Nodes) -> Config:
    """Write a configuration for these nodes into the directory, and load it.

    Its token, key and fingerprint only tell the parts that they have access. No node gets them.
    """
    document = {
        "paths": {"state_dir": str(directory / "state")},
        "pxe": {"enabled": False},
        "proxmox": {
            "existing_node": next(iter(nodes.addresses.values())),
            "join_fingerprint": ":".join(["00"] * 32),
            "snapshots": False,
        },
        "credentials": {"cluster_token_file": "token", "cluster_ssh_key_file": "key"},
    }
    for name, text in (
        ("provisioning.yaml", json.dumps(document)),
        ("token", "root@pam!first-look=00000000-0000-0000-0000-000000000000"),
        ("key", KeyPair.generate("first look").private_openssh()),
    ):
        (directory / name).touch(mode=0o600)
        (directory / name).write_text(text)
    (directory / "state").mkdir(mode=0o700)
    return load_file(directory / "provisioning.yaml", {})


async def _forecast(parts: Parts, nodes: Nodes, progress: Say) -> list[NodeForecast]:
    """Make each node a host, and run the forecast as the daemon does."""
    parts.proxmox.connection.own_guest = OwnGuest(macs=tuple)
    await parts.app_state.change(partial(_add_hosts, nodes))
    online = [node.name for node in nodes.status.nodes if node.online]
    layouts = dict(zip(online, await each(partial(_read_layout, nodes), online), strict=True))
    if (survey := await parts.monitoring.cluster_monitor.observe()).worst is not None:
        raise ClusterFailed(survey.worst.message, advice=without_daemon_advice([survey.worst.advice]))
    forecasts = parts.recovery.forecasts
    forecaster = evolve(parts.recovery.forecaster, live_settings=partial(_layout_of, layouts, progress))
    forecasts.observe = forecaster.observe
    await forecasts.check()
    return forecasts.current()


def _add_hosts(nodes: Nodes, change: Change) -> None:
    """Register a ready host for each node. No machine is installed, so its MAC address is made up."""
    for number, node in enumerate(nodes.status.nodes):
        mac = Mac.parse(f"02:00:00:00:{number >> 8:02x}:{number & 255:02x}")
        host = hosts.register(change.db, node.name.lower(), mac, "default", HostOptions(), change.at)
        hosts.set_found(change.db, host.id, node.ip, None)
        change.fact(host.id, Fact.IMPORTED, f"{node.name} is a node of the cluster")


async def _read_layout(nodes: Nodes, node: str) -> SystemFiles | NoAnswer:
    """Return the disks, mounts and addresses of a node, or why they cannot be read."""
    try:
        with trio.fail_after(LAYOUT_SECONDS):
            return await read_layout(partial(nodes.run, node))
    except (OutsideFailed, trio.TooSlowError) as exc:
        return NoAnswer(f"its disks could not be read: {str(exc) or 'no response in time'}")


def _layout_of(layouts: Mapping[str, SystemFiles | NoAnswer], progress: Say, node: str) -> SystemFiles:
    """Return what was read of a node, whose forecast begins now. Raises `ProfileFailed` if that failed."""
    if isinstance(layout := layouts.get(node, NoAnswer("it has only just come online")), NoAnswer):
        raise ProfileFailed(layout.reason)
    progress(f"Working out what would happen if {node} died")
    return layout
