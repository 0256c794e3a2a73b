"""The alarm of an offline node names its guests, and leads to their rescue."""

import pytest
from attrs import evolve

from package.monitoring.health import reports
from package.web.hosts.host_samples import a_host
from provd.domain.cluster.cluster import Guest
from provd.domain.guests.last_guests import describe_locations, track_guests
from provd.domain.health import Contact, QDevice, Vote
from provd.domain.lifecycle import State
from provd.monitoring.health.alerts import Alert, of_nodes


def report(name, **seen):
    return evolve(reports.report(name, **seen), host=evolve(a_host(State.READY), hostname=name))


def guest(vmid, node="pve2", status="unknown", name="", **more):
    return Guest(vmid=vmid, kind="qemu", node=node, name=name, status=status, **more)


ALIVE = [
    guest(100, status="stopped", name="old"),
    guest(101, status="running", name="dns"),
    guest(102, status="stopped", template=True),
    guest(103, "pve1", "running"),
]
BEFORE = track_guests("pve2", (), ALIVE, is_online=True)


@pytest.mark.parametrize(
    ("guests", "expected"),
    [
        ([guest(100), guest(101), *ALIVE[2:]], "2 guests are down: VM 101 (dns), VM 100 (old)."),
        ([guest(100, "pve1", "stopped"), guest(101, "pve1", "running")], "pve1 now runs VM 101 (dns)."),
        ([guest(101, "pve1", "stopped")], "1 guest is down: VM 101 (dns)."),
        ([guest(104)], "1 guest is down: VM 104."),
        ([], ""),
    ],
)
def test_guests_keep_their_names_and_count_as_down_until_they_run(guests, expected):
    assert describe_locations(track_guests("pve2", BEFORE, guests, is_online=False)) == expected


def test_a_running_node_forgets_a_guest_that_has_left():
    assert track_guests("pve2", BEFORE, [guest(101, "pve1", "running")], is_online=True) == ()


def commands(*nodes):
    return {node.name: node.action.command for node in of_nodes(nodes) if isinstance(node, Alert)}


def test_one_command_leads_on_before_and_after_the_rescue():
    dead = report("pve2", contact=Contact.OFFLINE, guests=BEFORE)
    assert commands(dead) == {"offline": "provd host recover pve2"}
    for node in (evolve(dead, was_rescued=True), report("pve2", contact=Contact.OFFLINE)):
        assert commands(node) == {"offline": "provd host recover pve2"}


@pytest.mark.parametrize(("was_rescued", "part"), [(False, "#rescue"), (True, "#outage")])
def test_the_alarm_opens_no_dialog_that_erases_while_guests_are_down(was_rescued, part):
    dead = evolve(report("pve2", contact=Contact.OFFLINE, guests=BEFORE), was_rescued=was_rescued)
    [alarm] = (node for node in of_nodes([dead]) if isinstance(node, Alert))
    assert alarm.action.href.endswith(part)


@pytest.mark.parametrize("contact", [Contact.CUT_OFF, Contact.SILENT, Contact.UNKNOWN])
def test_guests_that_may_run_are_not_called_down(contact):
    alert = next(of_nodes([report("pve2", contact=contact, guests=BEFORE)]))
    assert "dns" not in alert.message
    assert "rescue" not in alert.remedy


def test_lost_quorum_leads_to_a_rescue_only_if_that_can_lower_the_votes():
    dead, other = (report(name, contact=Contact.OFFLINE, quorate=False) for name in ("pve2", "pve3"))
    survivor = report("pve1", quorate=False)
    unvoted = report("pve1", quorate=False, qdevice=QDevice(vote=Vote.WITHHELD))
    assert commands(survivor, dead)["quorum"] == "provd host recover pve2"
    assert commands(survivor, dead, other)["quorum"] == "provd cluster check"
    assert commands(unvoted, dead)["quorum"] == "provd cluster check"


@pytest.mark.parametrize("guests", [(), BEFORE])
def test_nobody_is_told_to_start_a_node_after_promising_that_it_stays_off(guests):
    dead = report("pve2", contact=Contact.OFFLINE, guests=guests)
    assert "Start" in next(of_nodes([dead])).remedy
    assert "Start" not in next(of_nodes([evolve(dead, was_rescued=True)])).remedy
