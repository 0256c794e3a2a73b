"""The facts of a rebuild that passes all checks, and ways to change them."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address, ip_interface
from typing import Any

from attrs import evolve, fields_dict

from provd.cluster.ok_to_stop.facts import Credentials
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.baremetal.hardware import Disk, Hardware, Link
from provd.domain.baremetal.identity import Identity
from provd.domain.baremetal.power import Ipmi
from provd.domain.checks import Check, Result
from provd.domain.cluster.cluster import (
    Certificate,
    Cluster,
    Guest,
    HaRule,
    HaService,
    Node,
    ReplicationJob,
    Storage,
    Survey,
)
from provd.domain.disks.contents import Content
from provd.domain.guests.migration import Capacity, Migration, Migrations
from provd.domain.hosts import Host, HostId, HostOptions, Mac, StaticAddress
from provd.domain.lifecycle import State
from provd.domain.provisioning.network import Interface, Special
from provd.domain.provisioning.profile import Profile
from provd.host_os.restore.preview import RestorePreview
from provd.provisioning.preflight.fact_groups import (
    AddressFacts,
    InstallerFacts,
    OtherHost,
    PxeFacts,
    RebuildChoices,
    Restoration,
)
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import run_checks
from provd.proxmox.read.node.machine import RUNNING_SYSTEM
from support.install_plan import PLAN

NOW = datetime(2026, 11, 22, 12, tzinfo=UTC)
MAC = Mac("02:00:00:00:00:03")
STATIC = StaticAddress(
    cidr=ip_interface("10.0.0.3/24"), gateway=ip_address("10.0.0.254"), dns=ip_address("10.0.0.254")
)


def host(**changes: Any) -> Host:
    return evolve(
        Host(
            id=HostId(3),
            hostname="pve3",
            mac=MAC,
            server_type="nuc",
            options=HostOptions(),
            state=State.READY,
            state_since=NOW,
            registered_at=NOW,
            ip=ip_address("10.0.0.3"),
            memory_mib=32_000,
        ),
        **changes,
    )


HARDWARE = Hardware(
    identity="x",
    product="NUC",
    installer=(9, 1),
    links=(Link("eno1", MAC), Link("wlp1", Mac("02:00:00:00:00:99"))),
    disks=(Disk(device="/dev/nvme0n1", model="Samsung", serial="S6B", system=True), Disk(device="/dev/sda")),
)


def nodes(count: int, offline: tuple[int, ...] = ()) -> tuple[Node, ...]:
    return tuple(
        Node(
            name=f"pve{number}",
            nodeid=number,
            online=number not in offline,
            address=ip_address(f"10.0.0.{number}"),
            links={0: f"10.0.0.{number}"},
        )
        for number in range(1, count + 1)
    )


def cluster(count: int, *offline: int, **changes: Any) -> Cluster:
    return evolve(
        Cluster(name="lab", version=7, quorate=True, nodes=nodes(count, offline)),
        **changes,
    )


SURVEY = Survey(
    at=NOW,
    asked="pve1 (10.0.0.1)",
    release="9.2.2",
    cluster=cluster(5),
    guests=(Guest(vmid=100, kind="qemu", node="pve1", name="web", status="running"),),
    ha_services=(HaService(sid="vm:100", node="pve1", state="started"),),
    ha_maintenance=frozenset(),
    ha_rules=(),
    replication=(),
    storages=(Storage(id="local", kind="dir"),),
    ceph_nodes=frozenset(),
    certificates=(Certificate(node="pve1", fingerprint="AA:BB", not_after=NOW + timedelta(days=700)),),
    releases={f"pve{number}": "9.2.2" for number in range(1, 6)},
)
JOB = ReplicationJob(id="100-0", guest=100, source="pve1", target="pve3")
GOOD = RebuildFacts(
    restoration=Restoration(forecast=RestorePreview()),
    at=NOW,
    host=host(),
    server_type=None,
    plan=PLAN,
    installer=InstallerFacts(image="9.2-1", public_url="http://10.0.0.250:8080"),
    hardware=HARDWARE,
    addressing=AddressFacts(others=(OtherHost(hostname="pve4", addresses=(ip_address("10.0.0.4"),)),)),
    survey=SURVEY,
    machine=Identity(),
    pxe=PxeFacts(power=Ipmi(address="10.0.0.203", username="provd")),
    credentials=Credentials(password=True, token=True, ssh_key=True),
    choices=RebuildChoices(drain=False),
)


def with_facts(facts: RebuildFacts, **changes: Any) -> RebuildFacts:
    """Return the facts with these fields changed, in whichever group each one is."""
    for name in ("choices", "guards", "installer", "pxe", "addressing", "old_system"):
        group = getattr(facts, name)
        own = {key: changes.pop(key) for key in fields_dict(type(group)) if key in changes}
        changes[name] = evolve(group, **own)
    return evolve(facts, **changes)


NO_KEY = evolve(GOOD, credentials=Credentials(password=True, token=True, ssh_key=False))


def seen(facts: RebuildFacts = GOOD, **changes: Any) -> RebuildFacts:
    assert isinstance(facts.survey, Survey)
    return evolve(facts, survey=evolve(facts.survey, **changes))


def lab(
    count: int, *offline: int, facts: RebuildFacts = GOOD, away: tuple[str, ...] = (), **changes: Any
) -> RebuildFacts:
    return evolve(
        seen(facts, cluster=cluster(count, *offline, **changes)), away=Away(changing=frozenset(away))
    )


def options(facts: RebuildFacts = GOOD, **wanted: Any) -> RebuildFacts:
    return evolve(facts, host=evolve(facts.host, options=HostOptions(**wanted)))


def guest(vmid: int = 101, **changes: Any) -> Guest:
    return evolve(Guest(vmid=vmid, kind="qemu", node="PVE3", name="db", status="running"), **changes)


GB = 1 << 30


def moving(
    facts: RebuildFacts, *guests: Guest, ha_services: tuple[HaService, ...] = (), **alike: Any
) -> RebuildFacts:
    """One other node has 10 GiB for them."""
    alike = {"nodes": OTHERS, **alike}
    moves = [Migration(guest=guest, **alike) for guest in guests]
    migrations = Migrations(
        each=moves, room={("pve1", "tank"): 10 * GB}, capacities=dict.fromkeys(OTHERS, Capacity())
    )
    return evolve(seen(facts, guests=guests, ha_services=ha_services), migrations=migrations)


OTHERS = frozenset(f"pve{number}" for number in (1, 2, 4, 5))
HERE = HaService(sid="vm:101", node="pve3", state="started")
PINNED = HaRule(id="gpu", kind="rule", nodes=("pve3",), binds=("vm:101",))
OK = Result.OK
WARNING = Result.WARNING
UNKNOWN = Result.UNKNOWN
BLOCKED = Result.BLOCKED

CONTENTS: Mapping[str, Sequence[Content]] = {"/dev/nvme0n1": [RUNNING_SYSTEM], "/dev/sda": []}


def with_network(card: str) -> RebuildFacts:
    bridge = Interface(name="vmbr0", address=Special.MANAGEMENT, bridge_ports=(card,))
    return evolve(GOOD, profile=Profile(network=(bridge,)))


def found(facts: RebuildFacts, name: str) -> Check | None:
    checks = [check for check in run_checks(facts).checks if check.name == name]
    assert len(checks) <= 1
    return checks[0] if checks else None
