"""Draws what happens in a year, in episodes of about five days."""

import shutil
from contextlib import AsyncExitStack, asynccontextmanager
from itertools import chain, count, repeat
from random import Random

from deploy.lab.machine.packages import offer_updates
from deploy.lab.machine.root_directory import write_file
from scenarios.year import faults
from scenarios.year.clock import DAY
from scenarios.year.home import SCHEDULE_PATH, STRIDE, is_in_window
from scenarios.year.oracle import ARCHIVED, CLOCK, EDITED, OLD_STATE, PAUSE, Gap, Oracle
from support.simulator.clock import START

BUSY = 40 * DAY


class Story:
    def __init__(self, home, seed):
        self.home = home
        self.clock = home.clock
        self.oracle = Oracle(home)
        self._random = Random(seed)
        self._of_nodes = self._deck(list(faults.OF_NODES)[:8], list(faults.OF_NODES)[8:])
        self._of_the_nas = self._deck(faults.OF_THE_NAS)

    async def healthy(self, days):
        await self._tell(days, self._deck([self.restarts, self.downtime]), self._healthy_episode)

    async def mixed(self, days):
        worst = [self.dead_target, self.old_backup, self.clock_ahead, self.clock_behind]
        events = self._deck(worst, [self.restarts, self.downtime, self.paused_operation])
        await self._tell(days, events, self._faulty_episode)

    async def _tell(self, days, events, episode):
        """The first weeks have no pauses, so that a short run has several episodes."""
        end = START + days * DAY
        while self.clock.now < end:
            await episode(next(events))
            await self._pass(DAY + STRIDE)
            if self.clock.now > START + BUSY:
                await self._pass(min(self._random.randint(0, 30) * DAY, end - self.clock.now), stride=DAY)
            await self.oracle.check_saved_files()

    async def _healthy_episode(self, event):
        await self._use(self._random.choice(self.home.nodes))
        await event()

    async def _faulty_episode(self, event):
        """Two nodes and perhaps the NAS have a fault. An operation starts only while the nodes have none."""
        home = self.home
        oracle = self.oracle
        nodes = self._random.sample(home.nodes, 2)
        names = {next(self._of_nodes) for _ in nodes if event != self.paused_operation}
        await self._use(nodes[0])
        async with AsyncExitStack() as stack:
            # In this order, an unfinished step is on the node that has a new file to save.
            ordered = sorted(names, key=list(faults.OF_NODES).index)
            for name, node in zip(ordered, nodes, strict=False):
                self._say(f"{node.name}: {name}")
                oracle.begin(await stack.enter_async_context(faults.OF_NODES[name](home, node)))
            self._say((fault := next(self._of_the_nas)).__name__)
            oracle.begin(await stack.enter_async_context(fault(home)))
            await event()
            await oracle.check_saved_files()
            if Gap(OLD_STATE) in oracle.gaps:
                await self._recover()
        self._say("the owner has repaired everything")
        await home.request("POST", f"{SCHEDULE_PATH}/resume")
        oracle.end_all()

    # --- what happens to provd; each takes at least three days ---

    async def restarts(self):
        for _ in range(3):
            await self._pass(self._random.randint(3, 4) * STRIDE)
            async with self._stopped():
                self._say("provd restarts")

    async def downtime(self):
        """It ends before the next window: one that provd misses is worth an alarm."""
        await self._pass(DAY)
        async with self._stopped():
            self._say("provd is off")
            for _ in range(self._random.randint(6, 15)):
                if not is_in_window(self.clock.now + STRIDE):
                    await self.clock.skip(STRIDE.total_seconds())
        self._say("provd is on")
        self.oracle.can_tell_since = self.clock.now + STRIDE
        await self._pass(2 * DAY)

    async def dead_target(self):
        self._say("the target is dead")
        self.home.target.works = False
        self.oracle.can_tell_since = None
        await self._pass(self._random.randint(12, 14) * STRIDE)
        self._say("the target works")
        self.home.target.works = True
        self.oracle.can_tell_since = self.clock.now
        await self._pass(STRIDE)

    async def paused_operation(self):
        """provd's machine restarts during an update. The node's duties are skipped until the owner comes."""
        home = self.home
        node = self.oracle.offers.pop()
        node.troubles["setsid"] = "hangs"
        update = await home.call("POST", f"/api/hosts/{home.host_ids[node.name]}/update", {})
        async with self._stopped():
            self._say(f"provd's machine restarts during an update of {node.name}")
            shutil.rmtree(home.runtime_dir)
            node.troubles.clear()
            home.target.works = False
            self.oracle.begin(Gap(PAUSE, node.name))
        await self.dead_target()
        await home.call("POST", f"/api/operations/{update['id']}/resume")
        await home.linger()

    async def clock_ahead(self):
        await self._wrong_clock(self._random.randint(42, 400) * DAY)

    async def clock_behind(self):
        await self._wrong_clock(-self._random.randint(10, 400) * DAY)

    async def _wrong_clock(self, about):
        """It lands in a window of the schedule, with or without a restart."""
        await self._pass(self._random.randint(1, 4) * STRIDE)
        errors = (about + number * STRIDE for number in count())
        error = next(error for error in errors if is_in_window(self.clock.now + error))
        async with self._random.choice([self._stopped, AsyncExitStack])():
            self._say(f"provd's clock is wrong by {error}")
            self.clock.set_error(error)
            self.oracle.begin(Gap(CLOCK))
        await self.home.linger()
        self.oracle.observe()
        await self._pass(4 * STRIDE)
        self._say("provd's clock is right")
        self.clock.set_error(0 * DAY)
        await self._pass(5 * STRIDE)

    async def old_backup(self):
        state = self.home.state_dir
        backup = self.home.state_dir.with_name("backup")
        async with self._stopped():
            shutil.copytree(state, backup)
            known = self.oracle.copies()
        await self._pass(2 * DAY)
        async with self._stopped():
            self._say("provd gets the state of two days ago")
            shutil.rmtree(state)
            backup.rename(state)
            self.oracle.newer_copies = self.oracle.copies() - known
            assert self.oracle.newer_copies
            self.oracle.begin(Gap(OLD_STATE))
        await self._pass(3 * DAY)

    # --- the parts of an episode ---

    async def _use(self, node):
        """The node gets a changed file and updates, and there is always an archive to lose."""
        now = self.clock.now
        oracle = self.oracle
        write_file(node.root / EDITED[1:], text := f"# {now}\n")
        oracle.edits[node] = (text.encode(), now)
        if not oracle.offers:
            offer_updates(node.root, [("tzdata", "1", f"{now:%Y.%j}")])
            oracle.offers.add(node)
        if oracle.archived_at is None:
            await self.home.archive(self.home.nodes[0], ARCHIVED, b"the only copy")
            oracle.archived_at = now

    async def _recover(self):
        home = self.home
        former = self.home.parts
        await home.call("POST", "/api/recovery/restore", {"recovery_key": home.recovery_key, "replace": True})
        await self.clock.until(lambda: home.parts is not former)
        await home.linger()
        self.oracle.newer_copies = set()
        self.oracle.observe()  # The recovered provd may have used a window that is open.

    async def _pass(self, time, stride=STRIDE):
        for _ in range(time // stride):
            await self.home.stride(stride)
            self.oracle.observe()

    @asynccontextmanager
    async def _stopped(self):
        await self.home.stop()
        yield
        await self.home.start()

    def _deck(self, first, others=()):
        """Each card comes once before any comes again. A short run has all of `first`."""
        for cards in chain([first, others], repeat([*first, *others])):
            yield from self._random.sample(cards, len(cards))

    def _say(self, line):
        print(f"{self.clock.now:%F %R} {line}")
