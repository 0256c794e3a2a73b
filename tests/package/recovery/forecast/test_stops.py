"""The network, provd and its alarm when pve1 dies. Guest 10N has the address 10.0.0.N."""

from datetime import timedelta
from ipaddress import ip_address
from unittest.mock import Mock

import pytest
from attrs import evolve

from package.recovery.forecast.forecast_lab import lab as lab
from package.recovery.forecast.scripted_cluster import SERVER, SERVES, share
from provd.admin.self_backup import directory
from provd.domain.cluster.cluster import Guest, HaService, Node
from provd.domain.guests.infrastructure_guests import (
    Correction,
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    Service,
)
from provd.domain.notifications import Topic
from provd.domain.recovery.forecast.result import Severity
from provd.domain.text.secrets import Secret
from provd.monitoring.notifications.destinations import server_in
from provd.monitoring.notifications.notifier import Recipient
from provd.proxmox.read.probe import Probe
from provd.recovery.forecast.side_effects import own_facts
from provd.recovery.forecast.side_effects.alert_delivery import of_alarm
from provd.recovery.forecast.side_effects.downtime import Downtime
from provd.recovery.forecast.side_effects.network import of_network
from provd.recovery.forecast.side_effects.own_facts import OwnFacts, read_own_facts
from provd.recovery.forecast.side_effects.own_service import of_provd
from provd.store.admin.self_backup import DestinationKind, Place
from provd.store.database import now
from support.fake_root import FakeRoot

ROUTER, DNS, NTFY, NAS, PROVD = NUMBERS = range(101, 106)
PVE2 = Node(name="pve2", nodeid=2, online=True, address=ip_address("10.0.0.12"))
OWN = Guest(vmid=PROVD, kind="lxc", node="pve1", name="provd", status="running")
CLOUD = "ntfys://ntfy.sh/s3cret"
BEAT = "https://hc-ping.com/s3cret"


def used(role, n):
    macs = frozenset({f"bc:24:11:00:00:0{n}"})
    return tuple(
        Service(role=role, host=f"10.0.0.{n}", macs=macs, node=node) for node in ("", "pve1", "pve2")
    )


SERVERS = InfrastructureGuests(
    services=used(InfrastructureRole.GATEWAY, 1) + used(InfrastructureRole.NAME_SERVER, 2),
    candidates={
        vmid: KnownGuest(vmid=vmid, name=name, configured=frozenset({f"bc:24:11:00:00:0{vmid - 100}"}))
        for vmid, name in zip(NUMBERS, ["opnsense", "pihole", "ntfy", "nas", "provd"], strict=True)
    },
)


def downtime(*off, **changes):
    return evolve(
        Downtime(
            node="pve1",
            addresses={"10.0.0.11"},
            others=(PVE2,),
            infrastructure_guests=SERVERS,
            off=frozenset(off),
        ),
        **changes,
    )


@pytest.fixture
def node(tmp_path, monkeypatch):
    monkeypatch.setattr(own_facts, "is_own", lambda address: str(address) == "10.0.0.5")
    root = FakeRoot(tmp_path)
    root.program("ping")
    root.program(
        "getent", 'case "$3" in push.lan) echo 10.0.0.3;; *.lan) echo 10.0.0.9;; *.org) echo 1.2.3.4;; esac'
    )
    root.program(
        "ip",
        """case "$*" in
        neighbour) for n in 1 2 3 4 9; do echo "10.0.0.$n dev a lladdr bc:24:11:00:00:0$n STALE"; done;;
        *10.0.0.*) ;;
        *) echo "$3 via 10.0.0.1 dev a";; esac""",
    )
    return root


async def read(node, *urls, beat="", places=(), topics=frozenset(Topic)):
    copies = Mock(places=places, state=Mock(declined=False, directory=str(node.root)))
    copies.connection.own_guest = Mock(last=OWN, doubt="")
    copies.contents.config.heartbeat.url = Secret(beat) if beat else None
    targets = (Recipient(name=f"t{n}", topics=topics, url=Secret(url)) for n, url in enumerate(urls))
    copies.contents.notifier.targets = {target.name: target for target in targets}
    return await read_own_facts(copies, Probe(lambda _, command: node.run(command)), ["pve1"])


def test_a_router_stops_and_a_name_server_unless_there_is_a_spare():
    assert list(of_network(downtime(NAS))) == []
    router, names = of_network(downtime(ROUTER, DNS))
    assert "101 (opnsense)" in router.message
    assert "second DNS server" in names.advice
    for spare, left in [
        (used(InfrastructureRole.NAME_SERVER, 9), 0),
        (used(InfrastructureRole.NAME_SERVER, 9)[1:], 1),
    ]:
        assert (
            len(list(of_network(downtime(DNS, infrastructure_guests=SERVERS.seeing(services=spare))))) == left
        )


def test_a_node_can_be_the_name_server_itself():
    servers = evolve(
        SERVERS, services=(Service(role=InfrastructureRole.NAME_SERVER, host="10.0.0.11", node="pve2"),)
    )
    [names] = of_network(downtime(infrastructure_guests=servers))
    assert names.message == "Names would not resolve without pve1, because it is the DNS server."


def test_the_owner_can_deny_a_router_that_is_only_guessed():
    servers = evolve(SERVERS, services=used(InfrastructureRole.GATEWAY, 9))
    [guess] = of_network(downtime(ROUTER, infrastructure_guests=servers))
    assert "deny 101 gateway" in guess.advice
    denied = evolve(
        servers, corrections=(Correction(vmid=ROUTER, role=InfrastructureRole.GATEWAY, is_denied=True),)
    )
    assert list(of_network(downtime(ROUTER, infrastructure_guests=denied))) == []


@pytest.mark.parametrize(
    ("url", "server"),
    [
        *((url, "") for url in (CLOUD, "ntfy://s3cret", "ntfy://s3cret/two?mode=cloud", "pbul://o.s3cret")),
        *((url, "") for url in ("tgram://12:s3cret/1", "pover://user@s3cret", "matrix://s3cret")),
        ("ntfy://anna:s3cret@Box:81/topic", "box"),
        ("hassio://[fd00::5]:8123/s3cret", "fd00::5"),
        ("mailtos://anna:s3cret@example.org?smtp=relay.lan", "relay.lan"),
        ("mailtos://anna:s3/cret@example.org", None),
        ("gotify://[s3cret", None),
    ],
)
def test_no_token_is_taken_for_a_server(url, server):
    assert server_in(Secret(url)) == server


@pytest.mark.parametrize(
    ("url", "beat", "off", "cause"),
    [
        (CLOUD, "", NTFY, ""),
        ("gotify://10.0.0.3/s3cret", "", ROUTER, ""),
        ("gotify://10.0.0.12/s3cret", "", DNS, ""),
        ("mailtos://anna:s3cret@example.org", "", NAS, ""),
        ("", BEAT, NAS, "no notification target"),
        ("gotify://push.lan/s3cret", "", NTFY, "stops with guest 103"),
        ("gotify://push.lan/s3cret", "", DNS, "needs the DNS server"),
        ("ntfy://ntfy.lan/s3cret", "", NTFY, "seems to run in guest 103"),
        ("mailto://anna:s3cret@10.0.0.11", "", NAS, "stops with pve1"),
        ("hassio://10.7.0.1/s3cret", "", NAS, "cannot identify"),
        ("hassio://unheard.local/s3cret", "", NAS, "cannot identify"),
        (CLOUD, "", ROUTER, "needs the gateway"),
        (CLOUD, "http://10.0.0.9/s3cret", ROUTER, "heartbeat service needs the gateway"),
        (CLOUD, "", PROVD, "no heartbeat"),
        (CLOUD, "http://localhost:3001/s3cret", PROVD, "provd's own machine"),
        (CLOUD, "http://10.0.0.11/s3cret", PROVD, "heartbeat service stops with pve1"),
        (CLOUD, "http://10.0.0.9/s3cret", PROVD, ""),
        (CLOUD, "https://example.org/s3cret", ROUTER, ""),
    ],
)
async def test_the_next_step_lets_the_alarm_out(node, url, beat, off, cause):
    urls = [url] if url else []
    own = await read(node, *urls, beat=beat)
    gaps = [check for check in of_alarm(own, downtime(off)) if check.advice]
    assert "s3cret" not in f"{own} {gaps} {node.calls()}"
    assert [cause in gap.message for gap in gaps] == ([True] if cause else [])
    for gap in gaps:
        is_beat = "heartbeat" in gap.advice
        own = await (read(node, *urls, beat=BEAT) if is_beat else read(node, *urls, CLOUD, beat=beat))
        assert not any(check.advice for check in of_alarm(own, downtime(off)))


async def test_neither_a_target_without_alarms_nor_an_unread_one_counts(node):
    [found] = of_alarm(await read(node, CLOUD, topics={Topic.READY}), downtime(NAS))
    assert "no notification target" in found.message
    node.program("ip", "exit 1")
    [found] = of_alarm(await read(node, "gotify://10.0.0.9/a"), downtime(NAS))
    assert "cannot identify" in found.message


@pytest.mark.parametrize(
    ("kind", "name", "days", "severity"),
    [
        (DestinationKind.NODE, "pve2", 0, Severity.NOTE),
        (DestinationKind.NODE, "pve2", 3, Severity.LOSS),
        (DestinationKind.NODE, "pve1", 0, Severity.LOSS),
        (DestinationKind.FILE, "download", 20, Severity.NOTE),
        (DestinationKind.DIRECTORY, "10.0.0.9", 0, Severity.NOTE),
        (DestinationKind.DIRECTORY, "10.0.0.4", 0, Severity.LOSS),
        (DestinationKind.DIRECTORY, "10.0.0.11", 0, Severity.LOSS),
        (DestinationKind.DIRECTORY, "10.7.0.1", 0, Severity.UNKNOWN),
    ],
)
async def test_provd_needs_a_copy_that_survives_the_node(node, monkeypatch, kind, name, days, severity):
    node.put(directory.MARKER, "")
    monkeypatch.setattr(
        directory, "MOUNTS", node.put("mounts", f"box:/a {node.root} nfs4 rw,addr={name} 0 0")
    )
    place = Place(name=name, kind=kind, taken_at=now() - timedelta(days=days), is_elsewhere=True)
    own = await read(node, places=[place])
    for death in (downtime(PROVD, NAS), downtime(NAS, runs_provd=True)):
        [found] = of_provd(own, death)
        assert found.severity == severity
        assert bool(found.advice) == (severity is not Severity.NOTE)
    assert list(of_provd(own, downtime(NAS))) == []


@pytest.mark.parametrize(
    ("own", "death", "severity", "words"),
    [
        (OwnFacts(guest=OWN), downtime(restarted={PROVD}), Severity.NOTE, "HA restarts"),
        (OwnFacts(guest=OWN), downtime(PROVD, saved={PROVD}), Severity.OBSTACLE, "provd recovery on"),
        (OwnFacts(guest=OWN, has_declined=True), downtime(PROVD, saved={PROVD}), Severity.NOTE, "by hand"),
        (OwnFacts(guest=OWN), downtime(PROVD, others=()), Severity.LOSS, "Download a backup"),
        (OwnFacts(guest=evolve(OWN, node="pve2")), downtime(PROVD), Severity.LOSS, "loses its disks"),
        (OwnFacts(doubt="its container hides it"), downtime(), Severity.UNKNOWN, "proxmox.own_guest"),
    ],
)
def test_provd_without_copies(own, death, severity, words):
    [found] = of_provd(own, death)
    assert found.severity is severity
    assert words in found.message + found.advice


@pytest.mark.parametrize(
    ("size", "home", "storage", "expected"),
    [
        (3, "pve3", "nas", ["provd restarts"]),
        (2, "pve3", "nas", ["provd", "alarm"]),
        (3, "pve3", "local-lvm", ["provd", "alarm"]),
        (3, "pve1", "served", ["provd", "alarm"]),
        (3, "pve1", "nas", []),
    ],
)
async def test_ha_needs_quorum_and_disks_to_restart_provd(lab, size, home, storage, expected):
    """Here pve3 dies."""
    lab.shrink(size)
    lab.storages["served"] = share(SERVER)
    lab.guest(NAS, SERVES)
    lab.guest(PROVD, "net0: name=eth0,hwaddr=BC:24:11:00:00:99", on=storage, node=home)
    lab.back_up(PROVD, "nas", 5)
    lab.survey = evolve(lab.survey, ha_services=(HaService(sid=f"ct:{PROVD}", node=home, state="started"),))
    lab.own = evolve(lab.own, guest=evolve(OWN, node=home))
    found = await lab.observe()
    names = [
        [stop.name for stop in scenario.stops if stop.name.startswith(("provd", "alarm"))]
        for scenario in found.scenarios
    ]
    assert names == [expected] * 2
    assert lab.own_guest.last.vmid == PROVD


async def test_ha_for_a_replica_of_provd_itself_is_a_gap(lab):
    lab.guest(PROVD, "net0: name=eth0,hwaddr=BC:24:11:00:00:99", on="tank")
    lab.replicate(PROVD, 1)
    service = HaService(sid=f"ct:{PROVD}", node="pve3", state="started")
    lab.survey = evolve(lab.survey, ha_services=(service,), ha_rules=())
    lab.own = evolve(lab.own, guest=evolve(OWN, node="pve3"))
    [effect] = [effect for effect in (await lab.observe()).scenarios[0].stops if "replica" in effect.name]
    assert effect.name == "own replica"
    assert effect.severity == Severity.OBSTACLE
    assert f"`ha-manager remove {service.sid}`" in effect.advice


@pytest.mark.parametrize("home", ["pve1", "pve3"])
async def test_more_replicas_are_advised_wherever_provd_runs(lab, home):
    lab.guest(NAS, on="tank")
    lab.replicate(NAS, 1)
    lab.guest(PROVD, "net0: name=eth0,hwaddr=BC:24:11:00:00:99", on="nas", node=home)
    service = HaService(sid=f"ct:{NAS}", node="pve3", state="started")
    lab.survey = evolve(lab.survey, ha_services=(service,), ha_rules=())
    lab.own = evolve(lab.own, guest=evolve(OWN, node=home))
    [effect] = [effect for effect in (await lab.observe()).scenarios[0].stops if effect.name == "ha replica"]
    assert effect.advice.startswith("Replicate it")


async def test_a_new_daemon_has_neither_copies_nor_targets(parts):
    own = await read_own_facts(parts.admin.self_backup.copies, Probe(Mock()), ["pve1"])
    assert own.makes_copies is False
    assert own.copies == ()
    assert own.targets == {}
    assert own.heartbeat is None
