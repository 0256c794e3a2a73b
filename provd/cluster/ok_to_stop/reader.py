"""Asks the nodes over SSH what the API does not know. A failed query leaves its reason in the facts."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from typing import Any

import trio
from attrs import evolve, frozen

from provd.cluster.final_backup import commands as final_backup
from provd.cluster.final_backup.plan import BackupPlan
from provd.cluster.ok_to_stop import replies
from provd.cluster.ok_to_stop.ceph import ask_ceph, runs_ceph
from provd.cluster.ok_to_stop.data_locations import Places
from provd.cluster.ok_to_stop.facts import BackupRules, CephAnswer, Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.replies import NodeView, Votes
from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.failures import NoAnswer
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.backups import read_id_rules
from provd.proxmox.read.cache import once_per_dry_run
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import Run, read_guests
from provd.proxmox.read_limit import CLUSTER, reading


@frozen(eq=False)
class StopFactsReader:
    """Reads the facts for stopping a node that are only available over SSH."""

    admin: ClusterAdmin

    async def add_to[F: StopFacts](self, facts: F, stop_request: StopRequest) -> F:
        """Return the facts with what the nodes report over SSH, such as guest configurations and votes.

        Without an SSH key they stay as they are, so the conditions have only the survey.
        """
        survey = facts.node_survey
        node = facts.cluster_node
        rest = facts.rest
        if survey is None or node is None or rest is None or not facts.credentials.ssh_key:
            return facts
        answers: dict[str, Any] = {"configs": {}}
        avoid = node.name if rest.nodes else ""

        async def note(field: str, asked: str, what: str, work: Callable[[], Awaitable[object]]) -> None:
            """Run a query, and keep its result or the reason for its failure under this field."""
            answers[field] = await _answer(asked, what, work)

        async def note_places() -> None:
            """Read the guests' configurations, the paths on the nodes, and the answer of Ceph if it runs."""
            if survey.guests and stop_request.discarded is not None:
                read = partial(self._configs, survey.guests, avoid)
                read_once = partial(once_per_dry_run, ("configs", survey.asked, survey.at), read)
                await note("configs", CLUSTER, "the guests' configurations", read_once)
            answers["views"] = await self._views(
                Places(stop_request, evolve(facts, configs=answers["configs"]))
            )
            if (
                runs_ceph(evolve(facts, views=answers["views"]))
                and stop_request.purpose is not Purpose.REMOVAL
            ):
                answers["ceph"] = await self.ceph(facts, stop_request)

        async def note_disks() -> None:
            """Read the node's hardware and the contents of its disks."""
            if (machine := await self.admin.machine_of(node.name)) is not None:
                answers.update(machine=machine.identity, contents=machine.contents)
            elif self.admin.key is not None:  # Like a description that has failed: its disks are unknown.
                answers.update(machine=Identity())

        async with trio.open_nursery() as nursery:
            nursery.start_soon(note_places)
            if avoid:
                nursery.start_soon(note, "votes", CLUSTER, "its votes", partial(self._votes, avoid))
            has_services = any(facts.is_this_host(service.node) for service in survey.ha_services or ())
            if stop_request.purpose is Purpose.RESTART or (has_services and facts.moves_guests(stop_request)):
                nursery.start_soon(
                    note, "fencing", CLUSTER, "the state of HA", partial(self.admin.fencing, node.name)
                )
            if facts.guests and facts.moves_guests(stop_request):
                read = partial(self.admin.migrations, node.name, facts.guests)
                nursery.start_soon(note, "migrations", node.name, "where its guests can migrate", read)
            if (stop_request.erased_disks or stop_request.is_move) and facts.is_online and not facts.contents:
                nursery.start_soon(note_disks)
        return await self._add_backups(evolve(facts, **answers), stop_request, node.name)

    async def _add_backups[F: StopFacts](self, facts: F, stop_request: StopRequest, node: str) -> F:
        """Return the facts with the free space and the rules for final backups, if any guest needs one."""
        if (plan := BackupPlan.of(stop_request, facts)) is None or not plan.backed_up:
            return facts
        room: dict[str, int | NoAnswer] = {}

        def on(name: str) -> Run:
            return partial(self.admin.ask, name)

        async def read_room(storage: str) -> int:
            nodes = {node, plan.reader(storage)}
            return min([await final_backup.read_free_bytes(on(name), name, storage) for name in nodes])

        async def note_room(storage: str) -> None:
            room[storage] = await _answer(node, f"the free space of {storage}", partial(read_room, storage))

        async def read_rules() -> BackupRules:
            excludes = await final_backup.has_exclusions(on(node))
            return BackupRules(excludes_paths=excludes, next_id=await read_id_rules(on(node)))

        async with trio.open_nursery() as nursery:
            for storage in (name for name, why in plan.objections.items() if not why):
                nursery.start_soon(note_room, storage)
            rules = await _answer(node, "its backup settings", read_rules)
        return evolve(facts, backup_room=dict(sorted(room.items())), backup_rules=rules)

    async def ceph(self, facts: StopFacts, stop_request: StopRequest) -> CephAnswer:
        """Ask Ceph on the node whether it can do without it. An offline node or a failure is an objection."""

        async def ask() -> CephAnswer:
            async with self.admin.open_node(facts.name) as session:
                return await ask_ceph(session.run, stop_request, facts)

        if not facts.is_online:
            return CephAnswer(objection=f"{facts.name} is offline")
        answer = await _answer(facts.name, "the state of Ceph", ask)
        return CephAnswer(objection=answer.reason) if isinstance(answer, NoAnswer) else answer

    async def _votes(self, avoid: str) -> Votes:
        return replies.parse_votes(await self.admin.run(replies.votes_command(), avoid=avoid))

    async def _configs(self, guests: Sequence[Guest], avoid: str) -> Mapping[int, GuestConfig]:
        """Read the configurations of these guests on another node than `avoid`, and return them by ID."""
        stored = await read_guests(partial(self.admin.run, avoid=avoid), "", [guest.vmid for guest in guests])
        return {guest.vmid: guest.config for guest in stored}

    async def _views(self, places: Places) -> Mapping[str, NodeView | NoAnswer]:
        """Ask the online nodes about their guests' paths, and return each answer or failure by node.

        The node that stops is also asked for the paths of other nodes' guests, which may have left files.
        """
        facts = places.facts
        survey = places.facts.node_survey
        assert survey is not None, "it is in the cluster"
        assert survey.cluster is not None, "it is in the cluster"
        views: dict[str, NodeView | NoAnswer] = {}

        async def read_view(node: str, asked: Sequence[str]) -> NodeView:
            async with self.admin.open_node(node) as session:
                return replies.parse_view(await session.run(replies.view_command(asked)), asked)

        async def note(node: str, asked: Sequence[str]) -> None:
            read = partial(once_per_dry_run, ("view", node, *asked), partial(read_view, node, asked))
            views[node] = await _answer(node, "where the guests have their data", read)

        async with trio.open_nursery() as nursery:
            for node in (node.name for node in survey.cluster.nodes if node.online):
                own = [guest for guest in survey.guests or () if guest.node == node]
                if facts.is_this_host(node):
                    nursery.start_soon(
                        note, node, places.questions(survey.guests or ()) + places.server_names_to_resolve()
                    )
                elif asked := places.questions(own):
                    nursery.start_soon(note, node, asked)
        return views


async def _answer[T](node: str, what: str, work: Callable[[], Awaitable[T]]) -> T | NoAnswer:
    """Run a query within the time limit, and return its result, or why it has failed."""
    try:
        with reading(node, what):
            return await work()
    except (ClusterFailed, SshFailed) as exc:
        return NoAnswer(str(exc))
