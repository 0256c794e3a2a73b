"""provd installs only a system that it can reach, at the node's newest address."""

from datetime import timedelta
from ipaddress import ip_address, ip_interface
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from attrs import evolve

from package.provisioning.preflight.networks import PLAIN, facts_of, system
from package.provisioning.preflight.rebuild_facts import (
    GOOD,
    MAC,
    STATIC,
    host,
    nodes,
    options,
    with_facts,
    with_network,
)
from provd.cluster.dead_node import power_check
from provd.config.provisioning import SshSection
from provd.domain.cluster.config_backup import ClusterEntry, ConfigBackup, NodeFacts
from provd.domain.cluster.untested import Untested
from provd.domain.hosts import HostOptions
from provd.domain.lifecycle import State
from provd.domain.provisioning.restore import Restore
from provd.host_os.restore.address import choose_address
from provd.provisioning.preflight.checks.installer.installation import boot_entry, boot_evidence
from provd.provisioning.preflight.checks.networking import reachability
from provd.provisioning.preflight.checks.networking.network import kept_address
from provd.provisioning.preflight.fact_groups import Peer, Restoration
from provd.provisioning.preflight.install_facts import InstallFacts
from provd.provisioning.preflight.run import run_checks

AWARE = "vmbr0: bridge-ports lan, bridge-vlan-aware yes"
OVS = "vmbr0: ovs_type OVSBridge, ovs_ports lan mgmt; mgmt: @, ovs_type OVSIntPort, ovs_bridge vmbr0"
OVS_PORT = "lan: ovs_type OVSPort, ovs_bridge vmbr0"
BY_COMMAND = f"{AWARE}, @, post-up bridge vlan add dev $IFACE vid 40 pvid untagged self"
SERVICE_PORT = "vmbr0: bridge-ports lan san, bridge-vlan-aware yes; san: bridge-access 40; vmbr0.40: @"
TAGGED = [
    f"{AWARE}; vmbr0.40: @",
    BY_COMMAND,
    f"{OVS}, post-up ovs-vsctl set port mgmt tag=40; {OVS_PORT}",
    f"{AWARE}; vmbr0.40: address 10.0.0.3/24",
    f"{AWARE}; vlan40: @, vlan-raw-device vmbr0",
    f"{AWARE}; mgmt: @, vlan-id 40, vlan_raw_device vmbr0",
    f"{AWARE}, address 192.168.1.3/24; vmbr0.40: @",
    "lan.40: @",
    "vmbr0: @, bridge-ports lan.40 vxlan0",
    "lan: bond-master bond0; bond0: bond-slaves none; vmbr0: @, bridge-ports bond0.40",
    "vmbr0: @, bridge-ports lan.40",
    "vmbr0: @; vmbr0: bridge_ports lan.40",
    "bond0: bond-slaves lan san; vmbr0v40: @, bridge-ports bond0.40",
    "up: vlan-id 40, vlan-raw-device lan; vmbr0: @, bridge-ports up, bridge-vlan-aware yes",
    f"{OVS}, ovs_options tag=40; {OVS_PORT}",
    f"{OVS}, ovs_options tag=40; {OVS_PORT}, ovs_options tag=1 vlan_mode=native-untagged",
    f"{OVS}, ovs_extra set port mgmt tag=40; {OVS_PORT}",
    f"{OVS.replace('lan ', '')}, ovs_options tag=40; {OVS_PORT}",
    "vlan0040: @, vlan-raw-device lan",
    "bond0: bond-ports lan san; bond0.40: @",
]
UNTAGGED = [
    PLAIN,
    f"{BY_COMMAND} && bridge vlan add vid 40 dev lan pvid untagged",
    f"{AWARE}, @, post-up bridge vlan add dev vmbr0 vid 40 self",
    f"{OVS}, ovs_options tag=0; {OVS_PORT}",
    "lan: @",
    f"{AWARE}, @; vmbr0.40: address 10.40.0.3/24",
    f"{AWARE}; vmbr0.1: @",
    f"{AWARE}, bridge-pvid 40; vmbr0.40: @",
    f"{AWARE}; lan: bridge-access 40; vmbr0.40: @",
    "bond0: bond-slaves lan san, bond-mode active-backup; vmbr0: @, bridge-ports bond0",
    f"{OVS}; {OVS_PORT}",
    f"{OVS}, ovs_options tag=40; {OVS_PORT}, ovs_options tag=40 vlan_mode=native-untagged",
]


def at(cidr, **more):
    return evolve(STATIC, cidr=ip_interface(cidr), **more)


@pytest.mark.parametrize("short", TAGGED)
def test_the_first_boot_gets_the_tag_however_it_is_written(short):
    for address in (STATIC, at("10.0.0.9/24"), at("172.16.0.9/24")):
        facts = facts_of(system(short), address)
        assert facts.first_network.tag == 40
        assert facts.first_network.cards[0] == str(MAC)
        assert not reachability.vlan(facts).blocks


def test_a_tag_needs_a_static_address():
    facts = facts_of(system(TAGGED[0]), None)
    assert reachability.vlan(facts).final
    facts = evolve(facts, install_facts=InstallFacts(address=STATIC))
    assert kept_address(facts) == STATIC
    assert reachability.vlan(facts).blocks is False


@pytest.mark.parametrize(
    ("short", "vids"),
    [
        (TAGGED[0], "2-4094"),
        (BY_COMMAND, "2-4094"),
        ("vmbr0: @, ovs_ports lan, ovs_extra set port vmbr0 tag=40", "2-4094"),
        (f"{AWARE}, bridge-vids 30-50 60; vmbr0.40: @", "30-50 60"),
        (f"{AWARE}, bridge-vids 60; lan.40: @", "60 40"),
        ("vmbr0: @, bridge-ports lan.40", ""),
    ],
)
def test_guests_on_the_bridge_stay_in_their_vlans(short, vids):
    assert facts_of(system(short)).first_network.bridge_vids == vids
    assert reachability.guest_network(facts_of(system(short), restore=Restore.CLEAN)) is None


@pytest.mark.parametrize("ports", ["lan.20", "san", "none"])
def test_a_bridge_that_would_lead_guests_elsewhere_is_named(ports):
    old = system(f"vmbr0: bridge-ports {ports}; lan.40: @")
    clean = facts_of(old, restore=Restore.CLEAN)
    assert "guest network" in {blocker.name for blocker in run_checks(clean).blockers}
    assert reachability.guest_network(evolve(clean, profile=with_network("lan.40").profile)) is None
    assert reachability.guest_network(facts_of(old)) is None
    assert (
        "pve1" in reachability.guest_network(evolve(options(address=STATIC), peer=Peer("pve1", old))).message
    )


def test_an_untagged_service_port_does_not_hide_the_tag_of_the_boot_card():
    facts = facts_of(system(SERVICE_PORT))
    assert facts.first_network.tag == 40
    assert reachability.uplink(facts) is None
    assert evolve(facts, plan=evolve(facts.plan, management_nic="san")).first_network is None


def test_an_address_in_another_vlan_gets_that_tag():
    old = system(f"{TAGGED[0]}; vmbr0.50: address 10.7.0.2/24")
    restored = facts_of(old, FAR)
    clean = facts_of(old, FAR, restore=Restore.CLEAN)
    assert restored.first_network.tag == 50
    assert clean.first_network.tag == 50
    assert "other vlan" in {blocker.name for blocker in run_checks(restored).blockers}
    assert reachability.other_vlan(clean) is None
    assert reachability.other_vlan(facts_of(old, B)) is None


def test_a_tagged_port_stays_one_with_an_address_in_an_unknown_network():
    facts = facts_of(system(TAGGED[0]), FAR, restore=Restore.CLEAN)
    assert facts.first_network.tag == 40
    assert boot_evidence(facts).blocks is True
    assert "needs another tag" in reachability.vlan(facts).message


@pytest.mark.parametrize("short", [PLAIN, TAGGED[0]])
def test_saved_settings_do_not_prove_the_tag_of_a_running_node(short):
    saved = Restoration(restore=Restore.CLEAN, unread="timeout", last_saved=system(short))
    assert reachability.vlan(evolve(options(address=STATIC), restoration=saved)).result == "unknown"


def test_a_failed_read_is_no_evidence_of_network_boot():
    assert boot_entry(evolve(GOOD, install_facts=InstallFacts(unread="timeout"))).advice
    unread = evolve(GOOD, restoration=Restoration(restore=Restore.CLEAN, unread="timeout"))
    one, two = (
        evolve(unread, install_facts=InstallFacts(management_ports=frozenset(cards))) for cards in ("a", "ab")
    )
    assert reachability.vlan(one) is None
    assert boot_evidence(one) is None
    assert boot_evidence(two).blocks is True
    assert reachability.vlan(evolve(unread, survey=None)).result == "warning"


@pytest.mark.parametrize(
    "short",
    [
        "lan.100.40: @",
        "enx02000000000b.40: @",
        "lan.40: @, vlan-protocol 802.1ad",
        "mgmt: @, vlan-raw-device lan, vlan-id ${tag}",
        "mgmt: @, pre-up ip link add link lan name mgmt type vlan id 40",
        "vmbr0: @, bridge-ports ln_zone; ln_zone: link-type veth",
    ],
)
def test_a_vlan_that_provd_cannot_follow_leads_to_the_usb_stick(short):
    [found] = [blocker for blocker in run_checks(facts_of(system(short))).blockers if blocker.name == "vlan"]
    assert "provd host move pve3" in found.advice


def test_an_unread_network_is_not_taken_for_untagged():
    unread = evolve(GOOD, restoration=Restoration(restore=Restore.CLEAN, unread="timeout"))
    assert reachability.vlan(facts_of(system("vmbr0: bridge-ports lan"))).result == "warning"
    assert reachability.vlan(unread).result == "unknown"
    assert reachability.vlan(evolve(GOOD, peer=Peer("pve1", None))).result == "warning"


@pytest.mark.parametrize(
    ("short", "mode", "need"),
    [
        (TAGGED[0], None, "untagged"),
        ("bond0: @, bond-slaves lan san, bond-mode 802.3ad", "802.3ad", "LACP fallback"),
        ("bond0: @, slaves lan san, bond_mode 4", "802.3ad", "LACP fallback"),
        ("vmbr0: @, ovs_ports bond0; bond0: ovs_bonds lan san, ovs_options lacp=active", "802.3ad", "LACP"),
        ("bond0: @, bond-slaves lan san", "balance-rr", "other ports"),
    ],
)
def test_a_running_node_needs_the_word_about_its_port_and_a_dead_one_a_warning(short, mode, need):
    facts = with_facts(facts_of(system(short)), has_network_booted=True)
    assert facts.first_network.bond_mode == mode
    assert boot_evidence(facts).blocks is True
    assert need in boot_evidence(facts).message
    assert not boot_evidence(with_facts(facts, accept_untested=(Untested.NETWORK_BOOT,))).blocks
    answered = with_facts(facts, accepted_boot_doubts=frozenset({boot_evidence(facts).message}))
    assert not boot_evidence(answered).blocks
    assert boot_evidence(with_facts(facts, accepted_boot_doubts=frozenset({"Another doubt."}))).blocks
    dead = evolve(facts, survey=None)
    advice = (reachability.vlan(dead) or reachability.bond(dead)).advice
    assert boot_evidence(dead) is None
    assert need in advice
    assert "--onto" in advice


@pytest.mark.parametrize("short", ["san.40: @", "bond0: @, bond-slaves lan san, bond-mode balance-alb"])
def test_a_boot_card_on_an_ordinary_port_needs_no_word(short):
    facts = facts_of(system(short))
    assert "02:00:00:00:00:0b" in facts.first_network.cards
    assert boot_evidence(facts) is None
    assert reachability.uplink(facts) is None


def test_a_new_node_takes_the_tag_of_another_node_in_that_network():
    peer = Peer("pve1", system("bond0: bond-slaves lan san; bond0.40: @", at("10.0.0.1/24")))
    near, far, leased = (evolve(options(address=address), peer=peer) for address in (STATIC, FAR, None))
    assert near.first_network.tag == 40
    assert near.first_network.bond == ""
    assert near.first_network.cards == ()
    assert far.first_network is None
    assert reachability.vlan(far) is None
    assert leased.first_network is None
    assert "static address in VLAN 40" in reachability.vlan(leased).advice


@pytest.mark.parametrize("short", UNTAGGED)
def test_an_address_that_the_switch_sees_untagged_passes(short):
    facts = facts_of(system(short))
    assert "lan" in {uplink.card for uplink in facts.uplinks}
    assert reachability.vlan(facts) is None
    assert reachability.uplink(facts) is None
    assert boot_evidence(facts) is None
    assert reachability.cable(facts) is None


@pytest.mark.parametrize(
    "short",
    [
        "vmbr0: bridge-ports lan; vmbr1: @, bridge-ports none",
        OVS.replace("lan ", "") + ", ovs_options tag=40",
        "san: @, wpa-ssid home",
        "wlp3s0: @",
    ],
)
def test_an_address_without_a_cable_blocks(short):
    for runs in (True, False):
        facts = facts_of(system(short), runs=runs)
        assert "cable" in {blocker.name for blocker in run_checks(facts).blockers}
        assert reachability.uplink(facts) is None
    assert reachability.cable(facts_of(system(short), at("172.16.0.9/24"))) is None


@pytest.mark.parametrize(("listed", "answers"), [(["10.0.0.9"], "10.0.0.9"), ([], "10.0.0.3")])
async def test_only_an_answer_at_its_newest_address_is_a_sign_of_life(store, monkeypatch, listed, answers):
    moved = evolve(host(), state=State.READY, ip=ip_address("10.0.0.3"))
    known = [SimpleNamespace(name=moved.hostname.upper(), address=address) for address in listed]
    nodes = SimpleNamespace(
        is_running=AsyncMock(return_value=False),
        store=store,
        connection=SimpleNamespace(remembered=lambda: known),
    )
    machines = power_check.OldMachines(nodes, SimpleNamespace(drivers=lambda _: ()), lambda: (22,))
    for address in ("10.0.0.3", "10.0.0.9"):
        monkeypatch.setattr(
            power_check, "listening", AsyncMock(side_effect=lambda asked, *_, up=address: {up} & {*asked})
        )
        assert (await machines.observe(moved)).answers is (address == answers)


def test_a_tag_in_the_profile_of_a_new_machine_counts():
    first = options(with_network("enp2s0.40"), address=STATIC).first_network
    assert first.tag == 40
    assert first.cards == ("enp2s0",)
    assert reachability.vlan(options(with_network("enp2s0"), address=STATIC)) is None


def test_an_address_on_another_card_blocks_only_if_the_wrong_card_is_named():
    facts = facts_of(system("vmbr0: @, bridge-ports san"))
    assert reachability.uplink(facts) is None
    assert reachability.uplink(evolve(facts, plan=evolve(facts.plan, management_nic="lan"))).blocks
    assert reachability.uplink(evolve(facts, plan=evolve(facts.plan, management_nic="san"))) is None


def test_a_second_card_in_the_same_network_may_boot():
    assert (
        reachability.uplink(facts_of(system("vmbr0: @, bridge-ports san; lan: address 10.0.0.77/24"))) is None
    )


def test_names_what_ssh_lacks_on_a_new_system():
    old = system(files={"etc/passwd": "admin:x:0:0::/root:/bin/sh\n", "etc/ssh/ssh_config": " Port 2222\n"})
    assert reachability.ssh(evolve(facts_of(old), ssh=SshSection(user="admin"))).final
    other_port = SshSection(port=2222)
    assert reachability.ssh(evolve(facts_of(old), ssh=other_port)).result == "warning"
    assert reachability.ssh(evolve(facts_of(old, restore=Restore.EVERYTHING), ssh=other_port)) is None


@pytest.mark.parametrize(("ports", "warns"), [("Port 2222", True), ("Port 2222\nPort 22", False)])
def test_a_new_node_is_told_of_a_node_that_has_closed_port_22(ports, warns):
    peer = Peer("pve1", system(files={"etc/ssh/sshd_config": ports}))
    assert bool(reachability.ssh(evolve(GOOD, peer=peer, ssh=SshSection(port=2222)))) is warns


A = STATIC
B = at("10.0.0.9/24")
FAR = at("10.7.0.3/24")
ROUTER = evolve(A, gateway=ip_address("10.0.0.99"))
NAMES = evolve(A, dns=ip_address("10.0.0.98"))
BEFORE = GOOD.at - timedelta(days=1)
AFTER = GOOD.at + timedelta(days=1)
WISH = None


@pytest.mark.parametrize(
    ("option", "used_at", "saved", "listed", "expected"),
    [
        (A, BEFORE, A, A, A),
        (A, BEFORE, B, B, B),
        (A, BEFORE, B, None, B),
        (A, BEFORE, ROUTER, A, ROUTER),
        (A, BEFORE, NAMES, A, NAMES),
        (A, BEFORE, A, B, B),
        (None, None, A, B, B),
        (A, WISH, A, B, B),
        (B, WISH, A, A, B),
        (B, AFTER, A, None, B),  # A second attempt keeps the address of the first.
        (A, AFTER, B, B, B),  # The clock was wrong.
        (A, BEFORE, A, FAR, None),
        (FAR, WISH, A, FAR, FAR),
    ],
)
def test_a_dead_node_gets_its_newest_address(option, used_at, saved, listed, expected):
    facts = NodeFacts(membership=ClusterEntry(links={0: str(saved.cidr.ip)}))
    snapshot = ConfigBackup(
        id=1, operation_id=None, taken_at=GOOD.at, facts=facts, has_archive=True, pinned=False, missing=None
    )
    entry = listed and evolve(nodes(3)[2], online=False, address=None, links={0: str(listed.cidr.ip)})
    dead = evolve(host(), options=HostOptions(address=option), address_used_at=used_at)
    choice = choose_address(dead, system(address=saved), snapshot, entry)
    assert (None if choice.is_outdated else choice.address) == expected
    assert bool(choice.sources) == (len({option, saved, listed} - {None}) > 1)
