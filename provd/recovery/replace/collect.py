"""Collects the facts for a replacement.

What a rebuild reads from the running node comes from its configuration backup.
"""

from collections.abc import Mapping, Sequence
from functools import partial

from attrs import evolve, frozen

from provd.baremetal.installer.plan import plan_or_reason
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.guests import read_recoveries
from provd.cluster.dead_node.last_forecast import with_last_forecast, with_other_losses
from provd.cluster.dead_node.power_check import OldMachines, SignsOfLife
from provd.cluster.dead_node.saved_config import candidate_backups, known_addresses, open_first_readable
from provd.cluster.last_node.facts import read_last_node, saved_recoveries
from provd.config.provisioning import Config
from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import Match, compare, parse_label
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.recognition import recognize
from provd.domain.disks.names import NameForm, form_of
from provd.domain.errors import ClusterFailed, Conflict, Invalid
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host, HostId, HostOptions, Mac, Membership
from provd.domain.lifecycle import State
from provd.domain.provisioning.restore import Restore
from provd.domain.recovery.replace import check_nic_mapping, propose_nic_mapping
from provd.host_os.config_backup.browse.diff_versions import machine_of
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore import network
from provd.host_os.restore.address import choose_address
from provd.provisioning.manual_install.target import ManualInstallReader, ManualSystem
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.fact_groups import Restoration
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.restore_facts import forecast_for, with_root_password
from provd.proxmox.read.probe import ClusterObservation, run_on
from provd.recovery.replace.facts import OtherMachine, ReplacementFacts, ReplaceRequest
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
    """Reads everything that the checks of a replacement need."""

    config: Config
    preflight: Preflight
    old_system: SystemReader
    old_machines: OldMachines
    manual_install_reader: ManualInstallReader

    async def collect(self, host_id: HostId, request: ReplaceRequest) -> ReplacementFacts:
        """Read the facts for replacing a host, including its guests and what the last forecast saw of them.

        Raises `Invalid`, `NotFound`, and `Conflict` if the other machine is in use.
        """
        facts = await self._with_guests(await self._of_node(host_id, request))
        if isinstance(facts.guests, NoAnswer):
            return facts
        seen = self.old_system.store.read(forecast.everyone)
        # A move has migrated guests since that forecast, and has asked before it left data behind.
        # The forecast counts again if the old system has run after that move was prepared.
        own = None if facts.move and not facts.move.has_run_again else seen.get(facts.node.lower())
        recoveries = [
            recovery
            if recovery.guest.vmid in facts.backed_up_guests
            else with_last_forecast(with_other_losses(recovery, own), seen.values(), facts.newcomer.at)
            for recovery in facts.guests
        ]
        return evolve(facts, guests=recoveries)

    async def _with_guests(self, facts: ReplacementFacts) -> ReplacementFacts:
        """Add the recovery options of the dead node's guests to the facts, or why they could not be read.

        The facts stay as they are if the cluster does not answer or the node is online.
        """
        if not isinstance(facts.survey, Survey) or (
            facts.cluster_node is not None and facts.cluster_node.online
        ):
            return facts
        former = facts.config_backup.facts.guests if facts.config_backup is not None else ()
        run = partial(run_on, self.old_system.admin)
        admin = self.old_system.admin
        view = evolve(
            ClusterObservation.of(facts.survey, admin.future_dates), paused=admin.paused_replication
        )
        try:
            recoveries = await read_recoveries(
                run,
                view,
                facts.node,
                former,
                dead=_old_node(facts),
                backed_up_guests=facts.backed_up_guests,
                api=admin.api_reader_among(view.online),
            )
            return evolve(facts, guests=recoveries)
        except ClusterFailed as exc:
            return evolve(facts, guests=NoAnswer(str(exc)))

    async def foresee(self, host_id: HostId, assumed: Survey | NoAnswer) -> ReplacementFacts:
        """Return the facts that a replacement of a running node would have in the `assumed` cluster state.

        They are for the forecast, and leave out its guests. An operation never starts from them.
        """
        request = ReplaceRequest(old_system_is_off=True, all_nodes_are_off=True, lower_expected_votes=True)
        return await self._of_node(host_id, request, assumed)

    async def _of_node(
        self, host_id: HostId, request: ReplaceRequest, assumed: Survey | NoAnswer | None = None
    ) -> ReplacementFacts:
        """Read the replacement facts about the node itself: configuration backup, new machine and cluster.

        With `assumed`, that state takes the place of the real cluster, and the old system is not probed.
        """
        read = self.old_system.store.read
        host = read(lambda db: hosts.get(db, host_id))
        _check_request(host, request)
        move = read(lambda db: moves.of(db, host_id))
        if move is not None and not move.has_run_again:
            request = evolve(request, old_system_is_off=True, lower_expected_votes=True)
        if read(partial(node_machines.is_node, host=host)):
            host = evolve(host, options=as_node(host.options))
        backup, old, unread = await open_first_readable(
            self.old_system, read(lambda db: candidate_backups(db, host, request.config_backup_id))
        )
        dated = read(lambda db: config_backup.dated_history(db, host_id))
        times = {saved.id: at for at, saved in dated}
        old_nics = [Link(name, Mac(mac)) for mac, name in network.nic_names(old).items()] if old else []
        if (
            target := await self.manual_install_reader.read(request.manual_install)
            if request.manual_install
            else None
        ) is None:
            candidate = read(lambda db: find_candidate(db, host, request.mac))
        else:
            candidate = read(partial(_candidate_of, target, host, request, old))
        cards = _cards(request, candidate, old, old_nics)
        if assumed is None:
            facts = await self.preflight.collect(
                host_id, request.cluster_password, drain=False, future=host, reads_offline_node=False
            )
        else:
            facts = await self.preflight.foresee(host, assumed)
        # The address is always set, because another NIC would get another one from DHCP.
        choice = choose_address(host, old, backup, facts.cluster_node)
        new_host = self._new_host(choice.given_to(host), request, old)
        if target is not None:
            target = self.manual_install_reader.for_host(target, new_host)
            new_host = evolve(target.system.given_to(new_host), mac=(candidate or host).mac)
        newcomer = self._as_newcomer(
            evolve(facts, addressing=evolve(facts.addressing, address_choice=choice)),
            new_host,
            candidate,
            request,
        )
        if target is not None:
            newcomer = newcomer.taking(target)
        if backup is not None and old is not None:
            macs = {name: str(mac) for name, mac in cards.items()}
            restore = request.restore or (backup.facts.restore if backup.pinned else Restore.EVERYTHING)
            mapped = old if candidate is None else network.with_nics(old, macs)
            links = (
                facts.cluster_node.links if facts.cluster_node is not None else backup.facts.membership.links
            )
            plan = evolve(self.old_system.plan(new_host, mapped, restore, archive_room=0), is_saved=True)
            wanted = request.keep_root_password if target is None else False
            plan = read(
                partial(
                    with_root_password, plan=plan, wanted=wanted, earlier=backup if backup.pinned else None
                )
            )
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
            else await self.old_machines.observe(host, target.system if target else None),
            config_backup=backup,
            current_at=times.get(backup.id, backup.taken_at) if backup is not None else None,
            newest=next((saved for _, saved in dated if saved.is_regular), None),
            old=old,
            unread=unread,
            candidate=candidate,
            old_nics=old_nics,
            cards=cards,
            guests=NoAnswer("the cluster does not respond"),
            infrastructure_guests=self.old_system.admin.infrastructure_guests,
            rescued=read(lambda db: failback.of(db, host_id)),
        )
        if isinstance(facts.survey, NoAnswer) and old is not None:
            return await self._as_last_node(found)
        return found

    async def _as_last_node(self, facts: ReplacementFacts) -> ReplacementFacts:
        """Adapt the facts to a cluster in which no node answers, using its saved configuration.

        The checks of a rebuild then see the first host of a new cluster. Without such a configuration, the
        facts stay as they are.
        """
        request = facts.request
        newcomer = facts.newcomer
        newest = self.old_system.store.read(lambda db: candidate_backups(db, facts.host, None))[0]
        chosen = request.config_backup_id if request.config_backup_id != newest.id else None
        last = await read_last_node(self.old_system, self.old_machines, facts.host, chosen)
        if last is None:
            return facts
        if facts.move is not None and not facts.move.has_run_again and len(last.files.nodes) == 1:
            facts = evolve(facts, request=evolve(request, all_nodes_are_off=True))
        lookup = evolve(newcomer.lookup, survey=None)
        return evolve(
            facts,
            last_node=last,
            newcomer=evolve(
                newcomer,
                survey=None,
                lookup=lookup,
                choices=evolve(newcomer.choices, revives=True, new_cluster=last.revival.cluster),
            ),
            guests=saved_recoveries(
                last.files,
                facts.node,
                DeadNode(facts.old, facts.new_disks),
                newcomer.at,
                facts.infrastructure_guests,
            ),
        )

    def _new_host(self, host: Host, request: ReplaceRequest, old: SystemFiles | None) -> Host:
        """Return the host as it will be after the replacement, with the requested MAC, server type and disks.

        Raises `Invalid` for an unknown server type.
        """
        known = self.old_system.profiles.server_types.current
        if request.server_type is not None and request.server_type not in known:
            raise Invalid(f"must be one of {', '.join(known)}", "server_type")
        machine = machine_of(old) if old is not None else None
        layout = (machine.layout if machine is not None else None) or host.layout
        is_other_machine = request.mac not in (None, host.mac) or (old and network.has_other_nics(old))
        if layout is not None and is_other_machine:
            layout = evolve(layout, bios=None)
        return evolve(
            host,
            mac=request.mac or host.mac,
            server_type=request.server_type or host.server_type,
            layout=layout,
            options=evolve(host.options, disks=request.disks or host.options.disks),
        )

    def _as_newcomer(
        self, facts: RebuildFacts, host: Host, candidate: OtherMachine | None, request: ReplaceRequest
    ) -> RebuildFacts:
        """Adapt the facts so that the rebuild checks see a new machine join a cluster without the node."""
        server_types = self.old_system.profiles.server_types
        survey = facts.survey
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
            restoration=Restoration(script_problem=facts.restoration.script_problem),
            hardware=evolve(facts.hardware, disks=None) if facts.hardware is not None else None,
            old_system=evolve(facts.old_system, risks=None),
            choices=evolve(
                facts.choices,
                accept_untested=request.accept_untested,
                is_replacement=True,
                vouches_for_machine=request.trust_first_machine or request.serial is not None,
            ),
        )
        if candidate is None:
            return facts
        if facts.install_facts.secure_boot is not None:
            # What provd has seen of a spare machine is stored under the spare host.
            seen_as = evolve(host, id=(candidate.spare or host).id)
            secure_boot = self.preflight.install_facts.secure_boot.read(seen_as)
            facts = evolve(facts, install_facts=evolve(facts.install_facts, secure_boot=secure_boot))
        machines = self.old_system.store.read(node_machines.everyone)
        found = recognize(machines, host.hostname, host.mac, candidate.inspected or candidate.label, ())
        spare = candidate.spare.hostname if candidate.spare is not None else None
        return evolve(
            facts,
            host=evolve(host, memory_mib=candidate.memory_mib),
            hardware=None,  # The live system does not know the names that the installer gives the cards.
            lookup=evolve(facts.lookup, found=found),
            choices=evolve(facts.choices, is_other_machine=True),
            addressing=evolve(
                facts.addressing,
                others=tuple(other for other in facts.addressing.others if other.hostname != spare),
            ),
            pxe=evolve(facts.pxe, power=None),
        )


def _old_node(facts: ReplacementFacts) -> DeadNode:
    """Return what the search for guests needs to know of the dead node: settings, disks and addresses."""
    return DeadNode(facts.old, facts.new_disks, known_addresses(facts.host, facts.cluster_node, facts.old))


def find_candidate(db: Db, host: Host, mac: Mac | None) -> OtherMachine | None:
    """Return what provd knows of the replacement machine with this MAC, or None if it is the host's own.

    Raises `Conflict` if the machine is a host that may be in use.
    """
    if mac is None or mac == host.mac:
        return None
    spare = next(iter(hosts.find_by_mac(db, [mac])), None)
    if spare is None:
        label = hosts.label_seen(db, mac)
        return OtherMachine(mac=mac, label=parse_label(label) if label else None)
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
        return OtherMachine(mac=mac, spare=spare)
    return OtherMachine(mac=mac, spare=spare, inspected=inspection.machine, memory_mib=inspection.memory_mib)


def _candidate_of(
    target: ManualSystem, host: Host, request: ReplaceRequest, old: SystemFiles | None, db: Db
) -> OtherMachine | None:
    """Describe the machine of a manual installation as a replacement candidate.

    Return None if it is the old machine, with all NICs that its network uses. Raises `Conflict` if it is a
    host in use.
    """
    machine = target.system.machine
    found = {link.mac: find_candidate(db, host, link.mac) for link in machine.links}
    saved = {name: Mac(mac) for mac, name in network.nic_names(old).items()} if old else {}
    used = [saved[name] for name in saved.keys() & network.used_nics(old)] if old else []
    is_other = compare(identities.get(db, host.id).known, machine) is Match.OTHER
    if all(map(machine.has, (host.mac, *used))) and not is_other and request.cards in (None, saved):
        return None
    candidate = found.get(target.mac) or OtherMachine(mac=target.mac)
    return evolve(candidate, inspected=machine, memory_mib=target.system.hardware.memory_mib)


def _cards(
    request: ReplaceRequest, candidate: OtherMachine | None, old: SystemFiles | None, old_nics: Sequence[Link]
) -> Mapping[str, Mac]:
    """Return the MAC address that takes each old NIC name: unchanged, as requested, or as provd proposes."""
    if candidate is None:
        return {nic.name: nic.mac for nic in old_nics}
    seen = candidate.inspected.links if candidate.inspected is not None else None
    if request.cards is not None:
        check_nic_mapping(request.cards, old_nics, seen)
        return request.cards
    if old is None:
        return {}
    # The installer sets the address up on the boot NIC, so that takes the name that had the address.
    used = network.used_nics(old)
    boot = Link(min(network.management_nics(old) & used or used, default=""), candidate.mac)
    return propose_nic_mapping(old_nics, used, seen or [boot], boot)


def as_node(options: HostOptions) -> HostOptions:
    """Return the host options without `cluster: none`, since a replacement rejoins the node's cluster."""
    return evolve(options, cluster=None) if options.cluster is Membership.NONE else options


def _check_request(host: Host, request: ReplaceRequest) -> None:
    """Raise `Invalid` if the request has fields that do not fit its case, or an unstable disk name."""
    if request.manual_install is not None:
        for field in ("mac", "serial", "disks"):
            if getattr(request, field):
                raise Invalid("is not for a system that you have installed: provd reads it there", field)
    elif request.mac in (None, host.mac):
        for field in ("cards", "serial"):
            if getattr(request, field):
                raise Invalid("is only for another machine: also send its `mac`", field)
    if named := [name for name in request.disks if form_of(name) not in (NameForm.SERIAL, NameForm.LINK)]:
        raise Invalid(f"{named[0]} can be any disk after a change of hardware. Use a serial number", "disks")
