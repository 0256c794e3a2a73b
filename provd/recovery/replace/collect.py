"""Collects the facts for a replacement. What a rebuild reads from the member comes from its snapshot."""

from collections.abc import Mapping, Sequence
from functools import partial

from attrs import evolve, frozen

from provd.baremetal.installer.plan import plan_or_reason
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.guests import read_recoveries
from provd.cluster.dead_node.last_forecast import with_last_forecast
from provd.cluster.dead_node.power_check import OldMachines, SignsOfLife
from provd.cluster.dead_node.saved_config import _addresses, _open, _snapshots
from provd.cluster.last_node.facts import read_last_node, saved_recoveries
from provd.config.provisioning import Config
from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import Match, compare, parse_label
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.recognition import recognize
from provd.domain.disks.names import Form, form_of
from provd.domain.errors import ClusterFailed, Conflict, Invalid
from provd.domain.hosts import Host, HostId, HostOptions, Mac, Membership
from provd.domain.lifecycle import State
from provd.domain.provisioning.restore import Restore
from provd.domain.recovery.replace import check_nic_mapping, propose_nic_mapping
from provd.host_os.config_backup.diff_versions import machine_of
from provd.host_os.config_backup.read_node import SystemReader
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.restore import network
from provd.host_os.restore.address import choose_address
from provd.provisioning.manual_install.target import ManualInstallReader, Target
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.facts import Facts, Restoration
from provd.provisioning.preflight.restore_facts import forecast_for
from provd.proxmox.read.probe import ClusterView, run_on
from provd.recovery.replace.facts import Candidate, ReplacementFacts, ReplaceRequest
from provd.store import hosts
from provd.store.baremetal import identities, inspections
from provd.store.cluster import node_machines
from provd.store.database import Db
from provd.store.guests import final_backup
from provd.store.host_os import config_backup
from provd.store.recovery import failback, forecast
from provd.store.recovery import move as moves


@frozen(kw_only=True, eq=False)
class ReplacementReader:
    config: Config
    preflight: Preflight
    old_system: SystemReader
    old_machines: OldMachines
    onto: ManualInstallReader

    async def collect(self, host_id: HostId, request: ReplaceRequest) -> ReplacementFacts:
        """Raises `Invalid`, `NotFound`, and `Conflict` if the other machine is in use."""
        found = await self._with_guests(await self._of_node(host_id, request))
        if isinstance(found.guests, str):
            return found
        seen = self.old_system.store.read(forecast.everyone).values()
        fates = [
            fate
            if fate.guest.vmid in found.backed_up_guests
            else with_last_forecast(fate, seen, found.newcomer.at)
            for fate in found.guests
        ]
        return evolve(found, guests=fates)

    async def _with_guests(self, found: ReplacementFacts) -> ReplacementFacts:
        if not isinstance(found.survey, Survey) or (found.member is not None and found.member.online):
            return found
        former = found.snapshot.facts.guests if found.snapshot is not None else ()
        run, view = partial(run_on, self.old_system.admin), ClusterView.of(found.survey)
        view = evolve(view, paused=self.old_system.admin.paused_replication)
        try:
            fates = await read_recoveries(
                run, view, found.node, former, dead=_old_node(found), backed_up_guests=found.backed_up_guests
            )
            return evolve(found, guests=fates)
        except ClusterFailed as exc:
            return evolve(found, guests=str(exc))

    async def foresee(self, host_id: HostId, assumed: Survey | str) -> ReplacementFacts:
        """For a node that still runs, without its guests. An operation never starts from these facts."""
        request = ReplaceRequest(old_system_is_off=True, all_nodes_are_off=True, lower_expected_votes=True)
        return await self._of_node(host_id, request, assumed)

    async def _of_node(
        self, host_id: HostId, request: ReplaceRequest, assumed: Survey | str | None = None
    ) -> ReplacementFacts:
        read = self.old_system.store.read
        host = read(lambda db: hosts.get(db, host_id))
        _check_request(host, request)
        move = read(lambda db: moves.of(db, host_id))
        if move is not None and not move.has_run_again:
            request = evolve(request, old_system_is_off=True, lower_expected_votes=True)
        if read(partial(node_machines.is_member, host=host)):
            host = evolve(host, options=as_member(host.options))
        snapshot, old, unread = await _open(
            self.old_system, read(lambda db: _snapshots(db, host, request.snapshot))
        )
        dated = read(lambda db: config_backup.dated_history(db, host_id))
        times = {one.id: at for at, one in dated}
        old_cards = [Link(name, Mac(mac)) for mac, name in network.cards(old).items()] if old else []
        if (target := await self.onto.read(request.onto) if request.onto else None) is None:
            candidate = read(lambda db: find_candidate(db, host, request.mac))
        else:
            candidate = read(partial(_candidate_of, target, host, request, old))
        cards = _cards(request, candidate, old, old_cards)
        if assumed is None:
            facts = await self.preflight.collect(host_id, request.cluster_password, drain=False, future=host)
        else:
            facts = await self.preflight.foresee(host, assumed)
        # The address is always set, because another card would get another one from DHCP.
        choice = choose_address(host, old, snapshot, facts.member)
        new_host = self._new_host(choice.given_to(host), request, old)
        if target is not None:
            target = self.onto.for_host(target, new_host)
            new_host = evolve(target.system.given_to(new_host), mac=(candidate or host).mac)
        newcomer = self._as_newcomer(evolve(facts, address_choice=choice), new_host, candidate, request)
        if target is not None:
            newcomer = newcomer.taking(target)
        if snapshot is not None and old is not None:
            macs = {name: str(mac) for name, mac in cards.items()}
            restore = request.restore or (snapshot.facts.restore if snapshot.pinned else Restore.EVERYTHING)
            mapped = old if candidate is None else network.with_nics(old, macs)
            links = facts.member.links if facts.member is not None else snapshot.facts.membership.links
            plan = evolve(self.old_system.plan(new_host, mapped, restore, archive_room=0), is_saved=True)
            restoration = Restoration(
                restore=restore,
                plan=plan,
                forecast=await forecast_for(plan, newcomer) if old.source else None,
                links=links,
                script_problem=facts.restoration.script_problem,
            )
            newcomer = evolve(newcomer, restoration=restoration)
        found = ReplacementFacts(
            request=request,
            move=move,
            backed_up_guests=read(lambda db: final_backup.of(db, host_id)),
            host=host,
            survey=facts.survey,
            newcomer=newcomer,
            life=SignsOfLife()
            if assumed
            else await self.old_machines.look(host, target.system if target else None),
            snapshot=snapshot,
            current_at=times.get(snapshot.id, snapshot.taken_at) if snapshot is not None else None,
            newest=next((one for _, one in dated if one.is_regular), None),
            old=old,
            unread=unread,
            candidate=candidate,
            old_cards=old_cards,
            cards=cards,
            guests="the cluster does not respond",
            servers=self.old_system.admin.servers,
            rescued=read(lambda db: failback.of(db, host_id)),
        )
        if isinstance(facts.survey, str) and old is not None:
            return await self._as_last_node(found)
        return found

    async def _as_last_node(self, facts: ReplacementFacts) -> ReplacementFacts:
        """The checks of a rebuild then see the first host of a new cluster."""
        request, newcomer = facts.request, facts.newcomer
        newest = self.old_system.store.read(lambda db: _snapshots(db, facts.host, None))[0]
        chosen = request.snapshot if request.snapshot != newest.id else None
        last = await read_last_node(self.old_system, self.old_machines, facts.host, chosen)
        if last is None:
            return facts
        if facts.move is not None and not facts.move.has_run_again and len(last.files.nodes) == 1:
            facts = evolve(facts, request=evolve(request, all_nodes_are_off=True))
        lookup = evolve(newcomer.lookup, survey=None)
        return evolve(
            facts,
            last_node=last,
            newcomer=evolve(newcomer, survey=None, new_cluster=last.files.name, lookup=lookup),
            guests=saved_recoveries(
                last.files,
                facts.node,
                DeadNode(facts.old, facts.new_disks),
                newcomer.at,
                facts.servers,
            ),
        )

    def _new_host(self, host: Host, request: ReplaceRequest, old: Settings | None) -> Host:
        known = self.old_system.profiles.server_types.current
        if request.server_type is not None and request.server_type not in known:
            raise Invalid(f"must be one of {', '.join(known)}", "server_type")
        machine = machine_of(old) if old is not None else None
        return evolve(
            host,
            mac=request.mac or host.mac,
            server_type=request.server_type or host.server_type,
            layout=(machine.layout if machine is not None else None) or host.layout,
            options=evolve(host.options, disks=request.disks or host.options.disks),
        )

    def _as_newcomer(
        self, facts: Facts, host: Host, candidate: Candidate | None, request: ReplaceRequest
    ) -> Facts:
        server_types, survey = self.old_system.profiles.server_types, facts.survey
        if isinstance(survey, Survey) and survey.cluster is not None:
            rest = survey.cluster.without_node(host.hostname)
            survey = evolve(
                survey, cluster=evolve(rest, quorate=True)
            )  # The check `quorum` has the real one.
        facts = evolve(
            facts,
            host=host,
            survey=survey,
            server_type=server_types.of(host),
            product=server_types.product_of(host),
            plan=plan_or_reason(self.config, server_types.of(host), host),
            profile=self.old_system.profiles.of(host),
            machine=None,
            contents={},
            risks=None,
            restoration=Restoration(script_problem=facts.restoration.script_problem),
            hardware=evolve(facts.hardware, disks=None) if facts.hardware is not None else None,
            accept_untested=request.accept_untested,
        )
        if candidate is None:
            return facts
        members = self.old_system.store.read(node_machines.everyone)
        found = recognize(members, host.hostname, host.mac, candidate.inspected or candidate.label, ())
        spare = candidate.spare.hostname if candidate.spare is not None else None
        return evolve(
            facts,
            host=evolve(host, memory_mib=candidate.memory_mib),
            hardware=None,  # The live system does not know the names that the installer gives the cards.
            lookup=evolve(facts.lookup, found=found),
            others=tuple(one for one in facts.others if one.hostname != spare),
            power=None,
        )


def _old_node(facts: ReplacementFacts) -> DeadNode:
    return DeadNode(facts.old, facts.new_disks, _addresses(facts.host, facts.member, facts.old))


def find_candidate(db: Db, host: Host, mac: Mac | None) -> Candidate | None:
    """None: the same machine. Raises `Conflict` if the machine is a host that may be in use."""
    if mac is None or mac == host.mac:
        return None
    spare = next(iter(hosts.find_by_mac(db, [mac])), None)
    if spare is None:
        label = hosts.label_seen(db, mac)
        return Candidate(mac=mac, label=parse_label(label) if label else None)
    if (
        spare.state is not State.REGISTERED
        or spare.protected
        or config_backup.latest(db, spare.id) is not None
    ):
        raise Conflict(
            f"the machine {mac} is the host {spare.hostname}, not {host.hostname}. Check the name and the "
            f"address. Only if {spare.hostname} is gone for good, remove that host to use its machine"
        )
    _, inspection = inspections.current(db, spare.id) or (None, None)
    if inspection is None:
        return Candidate(mac=mac, spare=spare)
    return Candidate(mac=mac, spare=spare, inspected=inspection.machine, memory_mib=inspection.memory_mib)


def _candidate_of(
    target: Target, host: Host, request: ReplaceRequest, old: Settings | None, db: Db
) -> Candidate | None:
    """None: the old machine, with all cards that its network uses. Raises `Conflict`."""
    machine = target.system.machine
    found = {one.mac: find_candidate(db, host, one.mac) for one in machine.links}
    saved = {name: Mac(mac) for mac, name in network.cards(old).items()} if old else {}
    used = [saved[name] for name in saved.keys() & network.used_nics(old)] if old else []
    is_other = compare(identities.get(db, host.id).known, machine) is Match.OTHER
    if all(map(machine.has, (host.mac, *used))) and not is_other and request.cards in (None, saved):
        return None
    candidate = found.get(target.mac) or Candidate(mac=target.mac)
    return evolve(candidate, inspected=machine, memory_mib=target.system.hardware.memory_mib)


def _cards(
    request: ReplaceRequest, candidate: Candidate | None, old: Settings | None, old_cards: Sequence[Link]
) -> Mapping[str, Mac]:
    if candidate is None:
        return {one.name: one.mac for one in old_cards}
    seen = candidate.inspected.links if candidate.inspected is not None else None
    if request.cards is not None:
        check_nic_mapping(request.cards, old_cards, seen)
        return request.cards
    if old is None:
        return {}
    # The installer sets the address up on the boot card, so that takes the name that had the address.
    used = network.used_nics(old)
    boot = Link(min(network.management_nics(old) & used or used, default=""), candidate.mac)
    return propose_nic_mapping(old_cards, used, seen or [boot], boot)


def as_member(options: HostOptions) -> HostOptions:
    """A replacement brings a node back into its cluster, so it drops the option `cluster: none`."""
    return evolve(options, cluster=None) if options.cluster is Membership.NONE else options


def _check_request(host: Host, request: ReplaceRequest) -> None:
    if request.onto is not None:
        for field in ("mac", "serial", "disks"):
            if getattr(request, field):
                raise Invalid("is not for a system that you have installed: provd reads it there", field)
    elif request.mac in (None, host.mac):
        for field in ("cards", "serial"):
            if getattr(request, field):
                raise Invalid("is only for another machine: also send its `mac`", field)
    if named := [name for name in request.disks if form_of(name) not in (Form.SERIAL, Form.LINK)]:
        raise Invalid(f"{named[0]} can be any disk after a change of hardware. Use a serial number", "disks")
