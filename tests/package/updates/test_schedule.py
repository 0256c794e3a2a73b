"""The loops of the schedule, the rollout and the notification about pending updates, on a mock clock."""

import time
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
import trio
from attrs import evolve

from provd.baremetal.protection import Protection
from provd.cluster.connect.forget import forget_cluster
from provd.domain.activity import Event
from provd.domain.checks import impossible
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import Reason
from provd.domain.failures import NoAnswer
from provd.domain.health import Contact, Reading
from provd.domain.hosts import HostOptions, Mac
from provd.domain.notifications import TOPICS
from provd.domain.operations import Kind, Outcome
from provd.domain.updates.packages import Package, UpdatePreview, UpdateReport, Updates
from provd.domain.updates.rollout import Window
from provd.domain.updates.schedule import Schedule, Weekday
from provd.monitoring.notifications import pending_updates
from provd.provisioning.preflight.run import PreflightReport
from provd.store import activity, hosts, operations
from provd.store.change_signal import ChangeSignal
from provd.store.host_changes import AppState
from provd.store.monitoring import node_readings
from provd.store.updates import history, pending
from provd.store.updates import schedule as stored
from provd.updates import rollout, schedule
from provd.updates.schedule import UpdateScheduler
from provd.updates.start import ClusterUpdateRequest

HOUR = 3600
DAY = 24 * 3600
WEEK = 7 * 24 * 3600
SUNDAY = datetime(2027, 1, 10, tzinfo=UTC)
"""The clock starts here."""
SCHEDULE = Schedule(weekday=Weekday.SUNDAY, window=Window.parse("02:00-05:00"), timezone="UTC")
CURL = Updates(packages=(Package("curl", "1", "2"),))


class Lab:
    """The real scheduler, renewer and database. It stands in for the nodes and their updates."""

    def __init__(self, store):
        self.store = store
        self.app_state = AppState(store, ChangeSignal())
        self.hosts = []
        self.found = CURL
        self.checks = ()
        self.update_preview = UpdatePreview()
        self.outcome = Outcome.DONE
        self.check_seconds = 0
        self.update_seconds = 600
        self.clock_error = 0
        self.offline = ()
        self.doubt = ""
        self.started = []
        """Host names, with whether they may restart."""
        self.own_guest = SimpleNamespace(last=None)
        self.rollout_runner = rollout.Rollouts(
            app_state=self.app_state,
            starters={Kind.UPDATE: self},
            passwords=SimpleNamespace(must_be_entered=False),
            protection=Protection(self.own_guest),
            survey=self.survey,
            download=self.ask_all,
            clock_doubt=self.clock_doubt,
        )
        self.scheduler = UpdateScheduler(
            app_state=self.app_state,
            rollout_runner=self.rollout_runner,
            pending=self,
            find_nodes=self.survey,
            clock=self.now,
        )

    def now(self):
        return SUNDAY + timedelta(seconds=trio.current_time() + self.clock_error)

    async def clock_doubt(self):
        return self.doubt

    async def survey(self):
        cluster = SimpleNamespace(node=bool, quorate=True, offline=self.offline, qdevice_votes=0)
        return SimpleNamespace(cluster=cluster, ha_maintenance=(), ha_services=())

    def check_kernel(self, name, found, *, unattended):
        return []

    def nodes(self):
        return self.hosts

    def last(self, host):
        return self.store.read(lambda db: pending.report_of(db, host.id))

    async def ask_all(self, chosen):
        report = UpdateReport(at=self.now(), updates=self.found)
        await self.store.write(lambda db: [pending.put_report(db, host.id, report) for host in chosen])

    async def check_node(self, host_id, options):
        await trio.sleep(self.check_seconds)
        host = self.app_state.host(host_id)
        report = PreflightReport(
            host_id=host_id,
            hostname=host.hostname,
            at=self.now(),
            checks=self.checks,
            update_preview=self.update_preview,
        )
        return report, SimpleNamespace(host=host, restoration=SimpleNamespace(unarchived=None))

    async def start_node(self, host_id, by, options):
        report, facts = await self.check_node(host_id, options)
        report.raise_if_blocked()
        operation = await self.app_state.change(
            lambda change: operations.open_(change.db, facts.host, Kind.UPDATE, by, change.at)
        )
        self.started.append((report.hostname, options.restart_hosts))
        self.nursery.start_soon(self.update, operation)

    async def update(self, operation):
        await trio.sleep(self.update_seconds)
        await self.app_state.change(
            lambda change: operations.close(change.db, operation.id, self.outcome, Reason(), change.at)
        )

    @asynccontextmanager
    async def running(self, *more):
        async with trio.open_nursery() as self.nursery:
            for serve in more or (self.scheduler.serve, self.rollout_runner.serve):
                self.nursery.start_soon(serve)
            yield
            self.nursery.cancel_scope.cancel()

    async def run_until(self, seconds, *more):
        """Each call is a start of provd."""
        async with self.running(*more):
            await trio.sleep_until(seconds)

    async def announce(self):
        await pending_updates.serve(self.app_state, self.nodes, self.now)

    @property
    def result(self):
        return self.store.read(stored.last_run).result

    @property
    def notified(self):
        lines = self.store.read(lambda db: activity.with_events(db, 0, TOPICS, 100))
        return [f"{TOPICS[Event(line.event)]}: {line.message}" for line in lines]


@pytest.fixture
async def lab(store, monkeypatch):
    async def inline(work, *arguments, **_):
        """The clock would jump while a thread works."""
        await trio.lowlevel.checkpoint()
        return work(*arguments)

    lab = Lab(store)
    monkeypatch.setattr(trio.to_thread, "run_sync", inline)
    monkeypatch.setattr(rollout, "now", lab.now)
    monkeypatch.setattr(schedule, "POLL_SECONDS", HOUR)
    for n in (1, 2):
        mac = Mac(f"02:00:00:00:00:0{n}")
        lab.hosts.append(
            store.read(
                lambda db, n=n, mac=mac: hosts.register(db, f"pve{n}", mac, "nuc", HostOptions(), SUNDAY)
            )
        )
    await lab.scheduler.save(SCHEDULE, "anna")
    return lab


BOTH = [("pve1", True), ("pve2", True)]


async def test_runs_once_in_each_window(lab, autojump_clock):
    """Also if provd restarts, or its clock is set back."""
    await lab.run_until(2 * HOUR - 1)
    assert lab.started == []
    await lab.run_until(3 * HOUR)
    lab.clock_error = -2 * HOUR
    await lab.run_until(WEEK)
    assert lab.started == BOTH
    assert lab.result == "done"
    await lab.run_until(WEEK + DAY)
    assert lab.started == BOTH * 2


async def test_a_restart_that_fails_beside_a_run_ends_it(lab, autojump_clock):
    def fail(change):
        operation = operations.open_(change.db, lab.hosts[1], Kind.REBOOT, "anna", change.at)
        operations.close(change.db, operation.id, Outcome.FAILED, Reason(), change.at)

    async with lab.running():
        await trio.sleep_until(2 * HOUR + 60)
        await lab.app_state.change(fail)
        await trio.sleep_until(DAY)
    assert lab.started == [("pve1", True)]
    assert lab.result == "failed"
    assert "reboot 2 of pve2 failed. Not updated: pve2" in lab.notified[-1]


async def test_a_clock_that_was_far_ahead_blocks_no_window(lab, autojump_clock):
    lab.clock_error = 520 * WEEK + 2 * HOUR
    await lab.run_until(HOUR)
    lab.clock_error = 0
    await lab.run_until(DAY)
    assert lab.started == BOTH * 2


async def test_a_clock_that_the_cluster_contradicts_starts_nothing_and_uses_up_no_window(lab, autojump_clock):
    lab.clock_error = 2 * HOUR
    lab.doubt = "the clocks differ"
    await lab.run_until(HOUR + 60)
    assert lab.started == []
    assert lab.notified == ["attention: the scheduled update did not start: the clocks differ"]
    lab.clock_error = 0
    lab.doubt = ""
    await lab.run_until(DAY)
    assert lab.started == BOTH


async def test_a_clock_that_goes_wrong_during_a_run_starts_no_further_node(lab, autojump_clock):
    async with lab.running():
        await trio.sleep_until(2 * HOUR + 60)
        lab.doubt = "the clocks differ"
        await trio.sleep_until(DAY)
    assert lab.started == [("pve1", True)]
    assert "the clocks differ" in lab.notified[-1]


@pytest.mark.parametrize("remedy", ["the next window", "an update by hand"])
@pytest.mark.parametrize("cause", ["provd was off", "a check blocks"])
async def test_a_missed_window_is_overdue_until_it_is_made_up_for(lab, autojump_clock, cause, remedy):
    def gap():
        return lab.now() - lab.app_state.background_jobs.record(schedule.SCHEDULE).gap_since

    await lab.run_until(HOUR)
    if cause == "provd was off":
        await trio.sleep_until(6 * HOUR)
    lab.checks = (impossible("space", "The disk is full."),)
    await lab.run_until(2 * DAY)
    assert gap() > schedule.SCHEDULE.overdue_after
    lab.checks = ()
    if remedy == "an update by hand":
        lab.found = Updates()
        await lab.ask_all(lab.hosts)
    await lab.run_until(WEEK + DAY if remedy == "the next window" else 3 * DAY)
    assert gap() <= timedelta(hours=1)


async def test_a_spare_that_is_off_does_not_make_the_schedule_overdue(lab, autojump_clock):
    lab.found = Updates()
    lab.offline = ("pve1",)
    readings = {"pve1": Reading(contact=Contact.OFFLINE)}
    await lab.store.write(lambda db: node_readings.replace_all(db, readings))
    await lab.run_until(8 * HOUR)
    assert "pve1" in lab.notified[-1]
    assert lab.app_state.background_jobs.record(schedule.SCHEDULE).error == ""


@pytest.fixture
def move_to():
    with pytest.MonkeyPatch.context() as patch:
        yield lambda zone: (patch.setenv("TZ", zone), time.tzset())
    time.tzset()


@pytest.mark.parametrize("zone", ["America/Los_Angeles", "PST8PDT,M3.2.0,M11.1.0"])
async def test_a_schedule_keeps_its_times_on_another_machine(lab, autojump_clock, move_to, zone):
    move_to(zone)
    await lab.scheduler.turn_off("anna")
    plain = evolve(SCHEDULE, timezone=None)
    await lab.scheduler.save(plain, "anna")
    await lab.run_until(60)
    move_to("UTC")
    await lab.scheduler.save(evolve(plain, restart_guests=True), "anna")
    await lab.run_until(10 * HOUR - 1)
    assert lab.started == []
    assert lab.store.read(stored.get).timezone == "America/Los_Angeles"
    await lab.run_until(11 * HOUR)
    assert lab.started == BOTH


@pytest.mark.parametrize(("back", "started"), [(4 * HOUR, BOTH), (5 * HOUR, [])])
async def test_uses_only_the_rest_of_a_window(lab, autojump_clock, back, started):
    """provd has stopped during its checks."""
    lab.check_seconds = 60
    await lab.run_until(2 * HOUR + 30)
    await trio.sleep_until(back)
    await lab.run_until(2 * DAY)
    assert lab.started == started


async def test_a_new_schedule_skips_the_open_window(lab, autojump_clock):
    await trio.sleep_until(3 * HOUR)
    await lab.scheduler.save(evolve(SCHEDULE, restart_hosts=False), "anna")
    await lab.run_until(WEEK + DAY)
    assert lab.started == [("pve1", False), ("pve2", False)]


@pytest.mark.parametrize("how", ["turned off", "cluster forgotten"])
async def test_does_not_start_if_it_is_turned_off_during_the_checks(lab, autojump_clock, how):
    lab.check_seconds = 60
    async with lab.running():
        await trio.sleep_until(2 * HOUR + 30)
        await (
            lab.scheduler.turn_off("anna") if how == "turned off" else lab.app_state.change(forget_cluster)
        )
        await trio.sleep_until(2 * WEEK)
    assert lab.started == []
    assert lab.notified == []


@pytest.mark.parametrize(
    ("found", "restart_hosts", "result"),
    [
        (Updates(), True, "up_to_date"),
        (Updates(restart_requested=True), False, "up_to_date"),
        (Updates(restart_requested=True), True, "done"),
    ],
)
async def test_is_silent_without_work(lab, autojump_clock, found, restart_hosts, result):
    lab.found = found
    await lab.scheduler.save(evolve(SCHEDULE, restart_hosts=restart_hosts), "anna")
    await lab.run_until(DAY)
    assert (lab.result, bool(lab.started), bool(lab.notified)) == (result, *[result == "done"] * 2)


@pytest.mark.parametrize(("update_seconds", "check_seconds"), [(4 * HOUR, 0), (3 * HOUR - 150, 60)])
async def test_ends_when_the_window_has_closed(lab, autojump_clock, update_seconds, check_seconds):
    """Also during the checks of the next node."""
    lab.update_seconds = update_seconds
    lab.check_seconds = check_seconds
    await lab.run_until(2 * DAY)
    assert lab.started == BOTH[:1]
    assert lab.result == "unfinished"
    assert lab.rollout_runner.latest.active is False
    assert lab.notified == [
        "attention: the scheduled update has ended: its window has closed. Not updated: pve2"
    ]


async def test_says_once_why_it_does_not_start(lab, autojump_clock):
    lab.checks = (impossible("quorum", "It is lost."),)
    await lab.run_until(DAY)
    [message] = lab.notified
    assert message.startswith("attention: the scheduled update did not start: pve1 cannot")
    assert message.endswith("quorum: It is lost")


async def test_leaves_another_rollout_alone(lab, autojump_clock):
    await lab.rollout_runner.start(ClusterUpdateRequest(), "anna", Kind.UPDATE)
    await lab.rollout_runner.pause("a problem")
    await lab.run_until(DAY)
    assert lab.notified[-1].endswith("did not start: the cluster is being updated already")
    assert lab.rollout_runner.latest.paused == "a problem"


@pytest.mark.parametrize("outcome", [Outcome.FAILED, Outcome.CANCELLED])
async def test_no_window_follows_a_failure_until_a_person_resumes(lab, autojump_clock, outcome):
    lab.outcome = outcome
    await lab.run_until(DAY)
    assert lab.result == "failed"
    assert lab.rollout_runner.latest.active is False
    lab.outcome = Outcome.DONE
    await lab.scheduler.save(evolve(SCHEDULE, restart_guests=True), "anna")
    await lab.run_until(WEEK + DAY)
    assert lab.started == BOTH[:1]
    assert lab.result == "not_started"
    assert [(message.partition(":")[0], "schedule resume" in message) for message in lab.notified] == [
        ("failed", True),
        ("attention", True),
    ]
    await lab.scheduler.resume("anna")
    await lab.run_until(2 * WEEK + DAY)
    assert lab.started[1:] == BOTH


async def test_a_problem_that_changed_nothing_does_not_suspend(lab, autojump_clock):
    async with lab.running():
        await trio.sleep_until(2 * HOUR + 60)
        lab.checks = (impossible("quorum", "It is lost."),)
        await trio.sleep_until(DAY)
        assert lab.started == BOTH[:1]
        assert lab.result == "failed"
        lab.checks = ()
        await trio.sleep_until(WEEK + DAY)
    assert lab.result == "done"


@pytest.mark.parametrize(("resumed", "result"), [(4 * HOUR, "done"), (DAY + 3 * HOUR, "unfinished")])
async def test_a_pause_by_an_operator_stays_a_pause(lab, autojump_clock, resumed, result):
    async with lab.running():
        await trio.sleep_until(2 * HOUR + 60)
        await lab.rollout_runner.pause("anna paused it", by_operator=True)
        await lab.rollout_runner.pause("the clock has jumped")
        await trio.sleep_until(resumed)
        assert lab.rollout_runner.latest.paused == "anna paused it"
        assert lab.result == "running"
        await lab.rollout_runner.resume("anna")
        await trio.sleep(HOUR)
    assert lab.result == result


@pytest.mark.parametrize("is_shut_down", [True, False])
async def test_does_not_shut_down_the_guest_that_runs_provd(lab, autojump_clock, is_shut_down):
    own = lab.own_guest.last = Guest(vmid=100, kind="qemu", node="pve1", name="provd", status="running")
    lab.update_preview = UpdatePreview(restarts=True, shut_down=(own,) if is_shut_down else ())
    await lab.run_until(DAY)
    assert lab.started == [("pve2", True), ("pve1", not is_shut_down)]


async def test_pending_updates_are_announced_once_and_at_most_daily(lab, autojump_clock):
    """For all nodes, although they answer one by one. provd restarts in between."""
    await lab.ask_all(lab.hosts[:1])
    async with lab.running(lab.announce):
        await trio.sleep(200)
        await lab.ask_all(lab.hosts)
        await trio.sleep(HOUR)
    first = "updates: pve1 has 1 update, pve2 has 1 update. New: curl"
    lab.found = Updates(packages=(*CURL.packages, Package("zfs", "1", "2")))
    await lab.ask_all(lab.hosts[:1])
    await lab.run_until(DAY, lab.announce)
    assert lab.notified == [first]
    await lab.run_until(2 * DAY, lab.announce)
    for days, found in enumerate((NoAnswer("no response"), lab.found), start=2):
        lab.found = found
        await lab.ask_all(lab.hosts)
        await lab.run_until(2 * days * DAY, lab.announce)
    assert lab.notified == [first, "updates: pve1 has 2 updates, pve2 has 1 update. New: zfs"]


async def test_pending_updates_are_not_announced_during_an_update(lab, autojump_clock):
    await lab.ask_all(lab.hosts)
    await lab.rollout_runner.start(ClusterUpdateRequest(), "anna", Kind.UPDATE)
    await lab.run_until(DAY, lab.announce)
    assert lab.notified == []
    await lab.rollout_runner.end("anna")
    await lab.run_until(2 * DAY, lab.announce)
    assert len(lab.notified) == 1


async def test_a_spare_node_that_stays_off_does_not_prevent_the_others(lab, autojump_clock):
    lab.offline = ("pve1", "pve9")
    await lab.run_until(DAY)
    assert lab.started == [("pve2", True)]
    assert lab.result == "done"
    assert any("get no updates: pve1" in line for line in lab.notified)
    [run] = lab.app_state.store.read(history.history).runs
    assert run.state == "unfinished"
    assert run.reason == "pve1 was offline"


async def test_a_rollout_pauses_for_a_new_trouble_until_the_operator_accepts_it(lab, autojump_clock):
    lab.offline = ("pve7",)
    await lab.rollout_runner.start(ClusterUpdateRequest(), "anna", Kind.UPDATE)
    async with lab.running(lab.rollout_runner.serve):
        await trio.sleep(60)
        lab.offline += ("pve8",)
        await trio.sleep(HOUR)
        assert lab.rollout_runner.latest.paused.startswith("pve8 is offline. Start pve8.")
        lab.offline += ("pve9",)
        await lab.rollout_runner.resume("anna")
        await trio.sleep(HOUR)
        assert lab.started == BOTH[:1]
        assert lab.rollout_runner.latest.paused.partition(".")[0] == "pve9 is offline"
        await lab.rollout_runner.resume("anna")
        await trio.sleep(HOUR)
    assert lab.started == BOTH
    assert lab.rollout_runner.latest.active is False
