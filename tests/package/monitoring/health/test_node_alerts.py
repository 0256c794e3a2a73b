"""When lost votes, failing updates and an old release need a person, and when they count as solved."""

from datetime import UTC, datetime, timedelta

import pytest
from attrs import evolve

from package.cluster.surveys import cluster, survey
from package.monitoring.health.reports import AT, report
from package.monitoring.health.update_answers import REFUSED
from provd.domain.failures import NoAnswer
from provd.domain.health import Contact, Health, QDevice, Status, Vote
from provd.domain.updates.packages import UpdateReport, Updates
from provd.monitoring.health import qdevice
from provd.monitoring.health.alerts import Alert, Unseen, of_nodes
from provd.updates.alerts import support_alerts, update_alerts

DOWN = Updates(repository_errors=("Failed to fetch https://enterprise.proxmox.com/x  503  Unavailable",))
BROKEN = Updates(apt_errors=("dpkg has not finished pve-manager",))


def kinds(findings):
    return [finding.id if isinstance(finding, Alert) else Unseen for finding in findings]


def after(answers, hours=6):
    last = None
    for number, answer in enumerate(answers):
        new = UpdateReport(at=AT + timedelta(hours=hours * number), updates=answer)
        last = evolve(new, hindered_for=new.blocked_duration_after(last))
    return kinds(update_alerts([report("pve1", last), report("pve2", last)]))


@pytest.mark.parametrize(
    ("answers", "expected"),
    [
        ([REFUSED], ["no_updates:subscription"]),
        ([Updates(has_pve_repository=False)], ["no_updates:no_repository"]),
        ([BROKEN], [Unseen]),
        ([BROKEN] * 2, ["no_updates:apt"]),
        ([DOWN] * 6, [Unseen]),
        ([DOWN, NoAnswer("no response")] * 3 + [DOWN], ["no_updates:repository"]),
        ([DOWN] * 6 + [Updates(), DOWN], [Unseen]),
        ([REFUSED] * 9 + [DOWN], [Unseen]),
        ([REFUSED, NoAnswer("no response")], [Unseen]),
        ([REFUSED, Updates()], []),
    ],
)
def test_only_a_lasting_obstacle_to_updates_counts(answers, expected):
    assert after(answers) == expected


@pytest.mark.parametrize("hours", [9000, -9000])
def test_a_jump_of_the_clock_makes_no_outage_long(hours):
    assert after([DOWN, DOWN], hours) == [Unseen]


def test_a_release_without_support_names_the_date_and_the_guide():
    reports = [report("pve1", release="8.4.14"), report("pve2", release="9.2.1"), report("pve3")]
    assert kinds(support_alerts(reports, datetime(2026, 8, 31, 23, tzinfo=UTC))) == [Unseen]
    [alert] = support_alerts(reports, datetime(2026, 9, 1, tzinfo=UTC))
    assert alert.facts == {"pve1"}
    assert "August 2026" in alert.message
    assert "https://pve.proxmox.com/wiki/Upgrade_from_8_to_9 " in alert.action.advice


def test_a_node_whose_pools_were_never_read_is_unknown_without_an_alarm():
    new = report("pve1", pools_at=None)
    assert new.health.status is Status.UNKNOWN
    assert set(kinds(of_nodes([new]))) <= {Unseen}


def voters(first, second, **of_second):
    return [report("a", qdevice=QDevice(vote=first)), report("b", qdevice=QDevice(vote=second), **of_second)]


@pytest.mark.parametrize(
    ("reports", "expected"),
    [
        (voters(Vote.CAST, Vote.CAST), []),
        (voters(Vote.CAST, Vote.STOPPED), ["qdevice"]),
        (voters(Vote.CAST, Vote.UNKNOWN), [Unseen]),
        (voters(Vote.CAST, Vote.STOPPED, contact=Contact.OFFLINE), [Unseen]),
        (voters(Vote.CAST, Vote.WITHHELD, contact=Contact.OFFLINE), []),
        ([report("a")], []),
    ],
)
def test_each_online_node_needs_the_vote(reports, expected):
    assert kinds(qdevice.of_qdevice(reports, None)) == expected


def test_planned_work_delays_the_alarm_and_its_end_makes_nothing_worse():
    one, two = voters(Vote.WITHHELD, Vote.WITHHELD)
    restarting = evolve(two, health=Health(status=Status.RESTARTING, message=""))
    [during] = qdevice.of_qdevice([one, restarting], None)
    [later] = qdevice.of_qdevice([one, two], None)
    assert during.grace > later.grace
    assert during.facts == later.facts


@pytest.mark.parametrize(("is_online", "expected"), [(True, []), (False, ["qdevice"])])
def test_without_ssh_the_api_tells(is_online, expected):
    found = survey(cluster(2, qdevice_votes=1, qdevice_online=is_online))
    assert kinds(qdevice.of_qdevice([report("pve1", pools_at=None)], found)) == expected
