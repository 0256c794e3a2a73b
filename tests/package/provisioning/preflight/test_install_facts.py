"""Whether a node can come back: its download, its network cards, its address and its corosync links."""

from ipaddress import ip_address, ip_interface

import pytest
from attrs import evolve

from package.provisioning.preflight.read_nodes import BY_HAND, read
from package.provisioning.preflight.rebuild_facts import (
    BLOCKED,
    GOOD,
    NO_KEY,
    OK,
    STATIC,
    UNKNOWN,
    WARNING,
    found,
    lab,
    nodes,
    options,
    with_network,
)
from provd.domain.failures import NoAnswer
from provd.domain.provisioning.network import Interface
from provd.domain.provisioning.profile import Profile

NAMES = {f"ring{n}": ip_address(f"10.1.0.{n}") for n in (1, 2)}


def managed_by(name):
    return read(evolve(BY_HAND, plan=evolve(GOOD.plan, management_nic=name)))


def corosync(*links, address=None, declared=False):
    cluster_nodes = tuple(
        evolve(node, links={n: link.format(node.nodeid) for n, link in enumerate(links)}) for node in nodes(3)
    )
    network = address and (Interface(name="eno2", address=ip_interface(address), corosync_link=declared),)
    return evolve(lab(3, facts=BY_HAND, nodes=cluster_nodes), profile=Profile(network=network))


@pytest.mark.parametrize(
    ("name", "facts", "result", "words"),
    [
        ("image", read(image_problem="It is truncated."), BLOCKED, "same ISO"),
        ("download", read(), OK, "pve3"),
        ("download", read(NO_KEY), WARNING, "provd cluster connect"),
        ("download", read(download_error="refused"), BLOCKED, "refused"),
        ("download", read(download_error=None, unread="timeout"), UNKNOWN, "timeout"),
        ("nic", managed_by("enp2s0"), OK, "enp2s0"),
        ("nic", managed_by("enp1s0"), BLOCKED, "enp1s0"),
        ("nic", managed_by("nic0"), BLOCKED, "will be enp2s0"),
        ("nic", read(GOOD, cards=(), unread="timeout"), UNKNOWN, "timeout"),
        ("network", read(with_network("enp2s0.40")), OK, "vmbr0"),
        ("network", read(with_network("nic0")), BLOCKED, "will be enp2s0"),
        ("network", read(with_network("eno1"), cards=(), unread="timeout"), UNKNOWN, "timeout"),
        ("network", evolve(with_network("eno1"), hardware=None), WARNING, "not seen"),
        ("address", read(), OK, "keeps 10.0.0.3"),
        ("plan", read(), OK, "address 10.0.0.3/24"),
        ("plan", BY_HAND, OK, "address from DHCP"),
        ("address", read(management_ports=frozenset({"vmbr0.5"})), BLOCKED, "vmbr0.5"),
        ("address", BY_HAND, WARNING, "10.0.0.3"),
        (
            "address",
            read(options(address=evolve(STATIC, cidr=ip_interface("10.0.0.9/24")))),
            WARNING,
            "moves",
        ),
        ("links", read(corosync("10.1.0.{}")), BLOCKED, "link 0 (10.1.0.1"),
        ("links", read(corosync("10.1.0.{}", address="10.1.0.0/24")), OK, "10.1.0.3"),
        ("links", corosync("10.1.0.{}", "10.0.0.{}", address="10.1.0.0/24"), OK, "DHCP"),
        ("links", read(corosync("10.1.0.{}", address="10.2.0.3/24", declared=True)), BLOCKED, "no route"),
        ("links", read(corosync("ring{}", address="10.1.0.3/24"), names=NAMES), OK, "ring1, ring2"),
        ("links", read(corosync("ring{}"), names=NAMES), BLOCKED, "10.1.0.1"),
        ("links", read(corosync("ring{}"), names=NoAnswer("no shell")), UNKNOWN, "no shell"),
    ],
)
def test_each_check(name, facts, result, words):
    check = found(facts, name)
    assert check.result is result, check
    assert words in f"{check.message} {check.evidence} {check.advice}"


def test_a_management_nic_that_was_never_seen_is_only_a_note_for_a_new_machine():
    unseen = {"hardware": None, "plan": evolve(GOOD.plan, management_nic="enp2s0")}
    assert found(evolve(GOOD, host=evolve(GOOD.host, hostname="new"), **unseen), "nic").is_note
    assert "Check management_nic" in found(evolve(BY_HAND, **unseen), "nic").advice
