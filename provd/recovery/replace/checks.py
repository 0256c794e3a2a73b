"""Checks whether a dead node can be replaced. Those of a rebuild say whether the new system can join."""

from collections.abc import Sequence

from attrs import evolve

from provd.cluster.dead_node.disks import missing_disks, overwritten_disks
from provd.cluster.dead_node.is_dead import OLD_SYSTEM, is_dead
from provd.cluster.dead_node.power_check import votes_to_lower
from provd.cluster.last_node import facts as last_node
from provd.cluster.ok_to_stop import protected_volumes
from provd.cluster.ok_to_stop.quorum import reinstall_only_node
from provd.domain.baremetal.hardware import Disk
from provd.domain.checks import Check, blocked, impossible, ok, warning
from provd.domain.cluster.cluster import Cluster, Survey
from provd.domain.cluster.config_backup import OUTDATED_AFTER
from provd.domain.cluster.quorum import regain_quorum_command
from provd.domain.cluster.untested import Untested
from provd.domain.disks.names import NameForm, family, form_of
from provd.domain.disks.recognition import is_called, stable_name
from provd.domain.disks.resolution import UnclearDisk, resolve
from provd.domain.disks.selection import DiskList, DiskSelection
from provd.domain.failures import NoPlan
from provd.domain.recovery.forecast.words import forecast_hint
from provd.domain.recovery.move import prepare_again
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.channels import use_option
from provd.domain.text.wording import capitalized, duration, listed
from provd.host_os.restore import network
from provd.provisioning.preflight.checks.data.disks import unfit_for_original
from provd.provisioning.preflight.checks.installer import installation
from provd.provisioning.preflight.checks.leaving.ceph import packages
from provd.provisioning.preflight.checks.networking import reachability
from provd.provisioning.preflight.run import PreflightReport, run_checks
from provd.proxmox.read.node.risks import Risks
from provd.recovery.replace import guest_checks
from provd.recovery.replace.facts import ReplacementFacts
from provd.recovery.replace.lost_settings import as_sentence

QUORUM = "quorum"
_BY_SERIAL = "Name the new system disk by its serial number."

_RUNNING_NODE = frozenset({"disks", "data", "system", "settings", protected_volumes.NAME})
"""The checks of a rebuild that need a running node."""


def old_system(facts: ReplacementFacts) -> Check | None:
    """Check that the node's old system is off: it is offline, silent, and confirmed or reported as off.

    Return None if no node is left and the check `last node` asks for the confirmation instead.
    """
    if facts.last_node is not None and not facts.declared_off and not facts.life.answers:
        return None  # The check `last node` asks for the confirmation.
    if facts.move is not None and facts.cluster_node is not None and facts.cluster_node.online:
        return impossible(OLD_SYSTEM, f"{facts.name} runs again.", advice=prepare_again(facts.name))
    if facts.newcomer.lookup.is_only_node(facts.name):
        message = f"{facts.name} is online in the cluster."
        return impossible(
            OLD_SYSTEM, message, advice=f"{reinstall_only_node(facts.name)} {forecast_hint(facts.name)}"
        )
    is_off = facts.declared_off
    is_other = facts.candidate is not None
    check = is_dead(facts.name, facts.cluster_node, facts.life, declared_off=is_off, other_machine=is_other)
    if (
        facts.life.answers
        and facts.request.manual_install is None
        and not (facts.cluster_node and facts.cluster_node.online)
    ):
        command = f"provd host replace {facts.name} --onto ADDRESS"
        advice = f"If you have just installed that system, choose “USB stick”, or run `{command}`."
        return evolve(check, advice=f"{check.advice} {advice}")
    return check


def move(facts: ReplacementFacts) -> Check | None:
    """Warn that this replacement completes a prepared move, or return None if there is none to complete.

    It blocks if the old system disk would be erased, or if the node has run since its guests' backups.
    """
    if facts.move is None or facts.life.answers:
        return None
    name = facts.name
    system = [disk for disk in facts.old_disks if disk.system]
    if any(is_called(disk, named) for disk in system for named in facts.request.disks):
        return impossible("move", "A move never erases the old system disk.", advice="Name the new disk.")
    if facts.move.has_run_again and facts.backed_up_guests:
        message = f"{name} has run since its guests were backed up, so they may have newer data."
        return blocked("move", message, advice=prepare_again(name))
    message = f"This completes the move of {name}. Once it has started, you cannot go back to the old disk."
    advice = "Keep that disk out of the machine until all guests work. What is listed as lost stays on it."
    return warning("move", message, advice=advice)


def access(facts: ReplacementFacts) -> Check | None:
    """Block the replacement unless provd knows the node's cluster and has an SSH key for it. Else None."""
    if facts.newcomer.old_system.is_still_node:
        return None  # The check `cluster` names the option that is in the way.
    if facts.survey is None:
        return impossible("member", f"{facts.name} is not in a cluster.", advice="Rebuild it instead.")
    if facts.cluster is None and facts.last_node is None:
        message = "The cluster does not respond, and provd has no saved configuration of it with this node."
        return impossible("member", message, advice="Start a node, and run `provd cluster check`.")
    if facts.cluster_node is None and facts.config_backup is None:
        message = f"The cluster does not list {facts.name}, and provd has no configuration backup of it."
        return impossible("member", message, advice="Rebuild it instead.")
    if not facts.newcomer.credentials.ssh_key:
        message = "provd needs its own SSH key to give the cluster a new corosync key."
        return impossible("member", message, advice="Run `provd cluster connect`.")
    return None


def others(facts: ReplacementFacts) -> Check | None:
    """Check that all old nodes are off, if no node of the cluster answers. Otherwise return None."""
    if (last := facts.last_node) is None:
        return None
    is_alone = len(last.files.nodes) == 1 and not last.revival.others
    is_confirmed = facts.declared_off if is_alone else facts.request.all_nodes_are_off
    return last_node.check_others_off(last, facts.name, is_confirmed=is_confirmed)


def configuration(facts: ReplacementFacts) -> Check | None:
    """Check the saved cluster configuration, if no node of the cluster answers. Otherwise return None."""
    return (
        last_node.check_saved_configuration(facts.last_node, facts.newcomer.at) if facts.last_node else None
    )


def quorum(facts: ReplacementFacts) -> Check | None:
    """Check that the cluster has or can get quorum without the dead node. None if it is unreadable."""
    if facts.cluster is None:
        return None
    return has_quorum(facts.name, facts.cluster, may_lower=facts.request.lower_expected_votes)


def has_quorum(name: str, cluster: Cluster, *, may_lower: bool) -> Check:
    """Check that the cluster has quorum without the node `name`.

    If lowering the expected votes would give it quorum, the result is a warning with `may_lower`, and blocks
    without.
    """
    votes = f"{cluster.votes_without()} of {cluster.expected_votes} votes present, {cluster.quorum} needed"
    if _others_must_go(name, cluster):
        state = "has quorum only with votes that were set by hand" if cluster.quorate else "has no quorum"
        return impossible(QUORUM, f"The cluster {state}.", votes, _start_or_remove(name, cluster))
    if cluster.quorate:
        return ok(QUORUM, f"The cluster has quorum without {name}.", votes)
    rest = cluster.without_node(name)
    if not (lowered := votes_to_lower(cluster, name)):
        advice = f"Bring {_missing(name, cluster) or 'more votes'} back. {MAY_STAY_OFF}."
        return impossible(QUORUM, "The cluster has no quorum.", votes, advice)
    survivors = listed([node.name for node in rest.nodes])
    message = (
        f"{survivors} has no quorum without {name}. provd can lower the expected votes "
        f"(`pvecm expected {lowered}`). Then {survivors} decides alone, and HA may start guests of "
        f"{name} there. If {name} still ran them, their shared disks would be destroyed."
    )
    if may_lower:
        return warning(QUORUM, message, votes, f"Make sure that {name} stays off.")
    allow = use_option("--lower-expected-votes", '"lower_expected_votes": true', "Lower the expected votes")
    return impossible(QUORUM, message, votes, f"To allow it, {allow}.")


def _missing(name: str, cluster: Cluster) -> str:
    """Return the other offline nodes and an offline QDevice as a list in prose, or an empty string."""
    return listed([*cluster.without_node(name).offline, *([] if cluster.qdevice_online else ["the QDevice"])])


def _others_must_go(name: str, cluster: Cluster) -> bool:
    """Whether no node can join until other offline nodes or the QDevice are back or removed."""
    qdevice_helps = cluster.qdevice_votes and cluster.qdevice_online
    return bool(_missing(name, cluster)) and cluster.spare_votes() < 0 and not qdevice_helps


def _start_or_remove(name: str, cluster: Cluster) -> str:
    """Return advice to bring the missing voters back, or else the commands that remove them.

    Each removal restores the configured votes, so the quorum may only last after the last one.
    """
    regain = regain_quorum_command(cluster)
    removals = [f"pvecm delnode {node}" for node in cluster.offline]
    afterwards = "one node after the other"
    if cluster.qdevice_votes:
        removals.append("pvecm qdevice remove")
        afterwards = "each dead node. Without a new QDevice, two nodes lose their quorum if either one fails"
    steps = (f"`{regain}` and `{removal}`" for removal in removals)
    return (
        f"Bring {_missing(name, cluster)} back. {MAY_STAY_OFF}. If the votes cannot come back, read "
        "`provd manual two-dead-nodes`, and switch all offline nodes off: their old systems must never "
        f"start in this network again. On a surviving node, run {', then at once '.join(steps)}. "
        "HA resets it after a minute without quorum. "
        "Repeat a pair that reports no quorum or a lock, which lasts two minutes. "
        "The guests keep their configurations, and HA may start them, also from an older replica. Then "
        f"replace {afterwards}."
    )


def new_key(facts: ReplacementFacts) -> Check | None:
    """Check that every other node is online to get the new corosync key, and warn if there is a QDevice.

    Return None if the cluster is unreadable, or if other nodes must be removed first.
    """
    if facts.cluster is None or _others_must_go(facts.name, facts.cluster):
        return None
    if offline := listed(
        facts.cluster.with_back(facts.newcomer.away.changing).without_node(facts.name).offline
    ):
        return blocked(
            "corosync key",
            f"These nodes are offline, and would miss the new corosync key: {offline}.",
            advice=f"Start them first. Otherwise they stay out of the cluster until you repair {facts.name}. "
            f"{MAY_STAY_OFF}.",
        )
    if facts.cluster.qdevice_votes:
        return warning(
            "corosync key",
            "A new corosync key keeps the old system out of the cluster, but it can still ask the QDevice "
            "for its vote.",
            advice="Keep its system disk off the network. Erase it once all guests are back.",
        )
    return ok("corosync key", "All nodes get a new corosync key, so that the old system stays out.")


def _choose_backup(backup_id: int | str) -> str:
    return use_option(f"--saved-settings {backup_id}", f'"snapshot": {backup_id}')


def configuration_backup(facts: ReplacementFacts) -> Check:
    """Check the configuration backup that the node gets back.

    It blocks if there is no readable one, and warns if it is incomplete, outdated or not the newest.
    """
    if facts.config_backup is None or facts.old is None:
        problem = f"cannot be read: {facts.unread}" if facts.unread else "is missing"
        return blocked(
            "snapshot",
            f"The configuration backup of {facts.name} {problem}. It would get only its name, node ID and "
            "profile back.",
            advice="Before you override this, set its option `address` and the `network` of its profile.",
        )
    unconfirmed = facts.newcomer.at - (facts.current_at or facts.config_backup.taken_at)
    age = duration(max(0, unconfirmed.total_seconds()))
    gets = f"{facts.name} gets configuration backup {facts.config_backup.id}, which was current {age} ago."
    if facts.config_backup.facts.half_restored:
        message = f"{gets} They were saved while it was only half restored."
        return warning(
            "snapshot",
            message,
            advice=f"To get all that it had before from an older backup, {_choose_backup('ID')}.",
        )
    if facts.unread:
        message = f"{gets} They are the newest readable ones: {facts.unread}."
        return warning("snapshot", message, advice="Repeat later changes on the new system.")
    if facts.config_backup.lost:
        message = f"{gets} They lack essential files of those before: {listed(facts.config_backup.lost)}."
        return warning(
            "snapshot", message, advice=f"To get them back from an older backup, {_choose_backup('ID')}."
        )
    if (
        (newest := facts.newest)
        and newest.facts.half_restored
        and newest.taken_at >= facts.config_backup.taken_at
    ):
        message = (
            f"{gets} Configuration backup {newest.id} is newer, but the node was only half restored then."
        )
        return warning(
            "snapshot",
            message,
            advice=f"To get its later changes, {_choose_backup(newest.id)}.",
        )
    if unconfirmed >= OUTDATED_AFTER:
        return warning(
            "snapshot", f"{gets} They may be outdated.", advice="Repeat later changes on the new system."
        )
    return ok("snapshot", gets)


def settings(facts: ReplacementFacts) -> Check | None:
    """Warn of settings and data that the configuration backup does not restore. None if that is unknown.

    It never blocks, because what the backup lacks has died with the node.
    """
    lists = facts.newcomer.restoration.forecast
    if lists is None:
        return None
    lost, saved = ([item for item in items if not item.is_usual] for items in (lists.lost, lists.saved))
    if lost or saved:
        message = " ".join(as_sentence(item, facts.name) for item in (*lost, *saved))
        advice = ["If the old system disk can still be read, keep it."] if lost else []
        advice += [f"`provd host files {facts.name}` has the saved files."] if saved else []
        return warning("settings", message, advice=" ".join(advice))
    return ok(
        "settings", f"provd found no setting or data of {facts.name} that the configuration backup lacks."
    )


def nic_mapping(facts: ReplacementFacts) -> Check | None:
    """Check that the NICs of another machine take the names that the node's old network uses.

    Return None for the same machine, or without a configuration backup.
    """
    if facts.candidate is None or facts.old is None:
        return None
    newcomer = facts.newcomer
    seen = facts.candidate.inspected
    mapping = listed([f"{name} is {mac}" for name, mac in facts.cards.items()], 16)
    advice = (
        "Choose another mapping."
        if seen
        else "Inspect the machine first, or enter the addresses of its network cards."
    )
    configured = (
        None if isinstance(newcomer.plan, NoPlan) or newcomer.manual_install else newcomer.plan.management_nic
    )
    ports = sorted(network.management_nics(facts.old) & {nic.name for nic in facts.old_nics})
    carriers = [facts.cards[name] for name in ports if name in facts.cards]
    if ports and not configured and newcomer.host.mac not in carriers:
        if newcomer.manual_install is not None:
            message = (
                f"The network card {newcomer.host.mac} has the cable, so it must be {' or '.join(ports)}."
            )
            return blocked("cards", message, mapping, advice)
        message = f"The installer uses the network card that boots, so that must be {' or '.join(ports)}."
        return blocked(
            "cards", message, mapping, "Choose another mapping, or let it boot from another network card."
        )
    if missing := sorted(network.used_nics(facts.old) - facts.cards.keys()):
        message = f"No network card takes the name {listed(missing)}, which the network of {facts.name} uses."
        return blocked("cards", message, mapping, advice)
    if configured and carriers:
        message = (
            f"The network card {carriers[0]} must be {configured} in the installer, as the server type says."
        )
        return warning("cards", message, mapping, "Otherwise choose a server type without management_nic.")
    if seen is None and len(facts.cards) > 1:
        return warning(
            "cards", "provd has not seen the network cards of this machine.", mapping, "Inspect it first."
        )
    return ok("cards", f"{mapping}. Connect each network card to the network of its name.")


def disks(facts: ReplacementFacts) -> Check | None:
    """Check which disks the installation would erase.

    It blocks if that is or could be an old data disk or the old system disk, or if a name is ambiguous.
    Return None without an installation plan or image.
    """
    selection = facts.disk_selection
    named = facts.request.disks
    if (
        isinstance(facts.newcomer.plan, NoPlan) or facts.newcomer.installer.image is None
    ):  # Their own checks block.
        return None
    if not named and not selection.expects_list:
        message = "provd cannot inspect the machine, so it could erase a data disk."
        name_disk = use_option("--disk SERIAL", '"disks": ["SERIAL"]')
        return impossible("disks", message, advice=f"{_BY_SERIAL} To do so, {name_disk}.")
    if selection.boots_original and (unfit := unfit_for_original(facts.name, selection, _BY_SERIAL)):
        return unfit
    if not named:
        return ok("disks", _blank_disks(selection, facts.new_disks))
    if data := [
        disk
        for disk in facts.old_disks
        if disk.contents and not disk.system and any(is_called(disk, name) for name in named)
    ]:
        message = (
            f"This data disk of {facts.name} would be erased: {listed([disk.detailed for disk in data])}."
        )
        return blocked("disks", message, advice="Name the new system disk.")
    kinds = set() if selection.expects_list else set(map(family, named)) - {""}
    if data := [disk for disk in facts.old_disks if not disk.system and family(disk.device) in kinds]:
        message = (
            f"After a change of disks, a kernel name can mean {listed([disk.detailed for disk in data])}."
        )
        return blocked("disks", message, advice=_BY_SERIAL)
    try:
        chosen = resolve(named, facts.new_disks) if facts.new_disks is not None else ()
    except UnclearDisk as exc:
        return impossible(
            "disks", f"{capitalized(str(exc))}.", listed([disk.detailed for disk in facts.new_disks or ()])
        )
    if any(is_called(disk, name) for disk in facts.old_disks if disk.system for name in named):
        message = f"The old system disk of {facts.name} would be erased, with the guests that are on it."
        return blocked("disks", message, advice="If it still works, copy them first.")
    if chosen and all(disk.blank for disk in chosen):
        return ok("disks", f"{listed([disk.detailed for disk in chosen])} is blank, and gets the system.")
    return warning("disks", f"{listed([disk.detailed for disk in chosen] or named)} will be erased.")


def copies(facts: ReplacementFacts) -> Check | None:
    """Check whether a disk named for the installation may hold protected volumes or backups.

    By itself, a replacement only takes blank disks. A named one can be from the old machine. Return None if
    nothing is at risk.
    """

    def may_have_data(name: str) -> bool:
        """Whether the disk with this name could be one of the old machine that holds data."""
        if any(disk.blank and is_called(disk, name) for disk in facts.new_disks or ()):
            return False
        if form_of(name) in (
            NameForm.RULE,
            NameForm.KERNEL,
        ):  # It can mean another disk than on the old system.
            return True
        return not facts.old_disks or any(disk.contents and is_called(disk, name) for disk in facts.old_disks)

    if not any(map(may_have_data, facts.request.disks)):
        return None
    found = protected_volumes.copies_on(facts.name, facts.survey, facts.newcomer.away)
    # Whoever replaces a node gives up its system disk.
    check = protected_volumes.erased(
        [copy for copy in found if not (copy.volume and copy.volume.may_be_dead)]
    )
    keep = "To keep it, name a new disk by its serial number, or name none."
    return check and evolve(check, advice=f"{check.advice} {keep}")


def plan(facts: ReplacementFacts) -> Check:
    """Run the rebuild's check of the installation plan, leaving the disk open unless the request names one.

    The configured disk may be the dead one, so only the check `disks` says which one gets the system.
    """
    newcomer = facts.newcomer
    if not isinstance(newcomer.plan, NoPlan) and not facts.request.disks:
        newcomer = evolve(newcomer, plan=evolve(newcomer.plan, disks=("chosen when it has booted",)))
    return installation.plan(newcomer)


def _blank_disks(selection: DiskSelection, seen: Sequence[Disk] | None) -> str:
    """Return a sentence that says which blank disks get the system, or that provd will ask."""
    if selection.spared is None:
        return "provd asks which disk to erase, because it cannot recognize all disks that may have data."
    if seen is not None:
        try:
            chosen = selection.targets(DiskList(tuple(seen)))
        except UnclearDisk as exc:
            return f"provd asks which disk to erase: {exc}."
        return f"{listed([disk.detailed for disk in chosen])} is blank, and gets the system."
    count = len(selection.names)
    wanted = "the only blank disk" if count == 1 else f"the only {count} blank disks"
    return f"provd installs on {wanted}. If that is not clear, it asks before it erases anything."


def data_disks(facts: ReplacementFacts) -> Check | None:
    """Check that the node's old data disks are in the new machine and were not installed over.

    Return None if it had no data disks.
    """
    data = [disk for disk in facts.old_disks if disk.contents and not disk.system]
    if not data:
        return None
    manual_install = facts.newcomer.manual_install
    if manual_install is not None and (
        erased := overwritten_disks(data, facts.old_disks, manual_install.disks)
    ):
        return blocked(
            "data disks",
            f"Proxmox VE was installed over these data disks: {listed([disk.detailed for disk in erased])}.",
            advice="If you need their data and have no backup, switch the machine off now: each write can "
            "destroy more of it. Otherwise override this check.",
        )
    if missing := missing_disks(data, facts.old_disks, facts.new_disks):
        if facts.backed_up_guests:
            return blocked(
                "data disks",
                f"The machine lacks {listed([disk.detailed for disk in missing])}. The guests that wait for "
                f"{facts.name} may have their final backups or volumes there.",
                advice=f"Connect those disks{'' if manual_install else ', and inspect it again'}. "
                f"Override this check "
                "only if no guest needs them.",
            )
        if manual_install is not None:
            message = (
                f"These data disks are not in the machine: {listed([disk.detailed for disk in missing])}."
            )
            return warning("data disks", message, advice="If you have unplugged them, connect them first.")
        message = f"The new machine does not have {listed([disk.detailed for disk in missing])}."
        return warning("data disks", message, advice="Move them to it, and inspect it again.")
    described = listed([disk.detailed for disk in data])
    if facts.new_disks is None or not all(stable_name(disk, facts.old_disks) for disk in data):
        return warning("data disks", f"These disks are used again if they are in the machine: {described}.")
    return ok("data disks", f"These disks are used again: {described}.")


def ha(facts: ReplacementFacts) -> Check | None:
    """Check the dead node's HA services: block while HA is still recovering them.

    Warn if HA could start them on the new system as soon as it joins. Return None if there is nothing to
    report.
    """
    survey = facts.survey
    node = facts.cluster_node
    if not isinstance(survey, Survey) or (node is not None and node.online):
        return None
    if survey.ha_services is None and node is not None:
        return facts.newcomer.unreadable("ha", "provd could not read the HA services.", "ha_services")
    own = [service for service in survey.ha_services or () if service.node.lower() == facts.name.lower()]
    waiting = listed([str(service) for service in own if service.state in ("started", "fence")])
    unplaced = listed([str(service) for service in own if service.state in ("recovery", "fence")])
    starts = f"HA can start {unplaced} on {facts.name} as soon as it joins, before provd has checked it."
    if waiting and node is not None and survey.cluster is not None and survey.cluster.quorate:
        message = f"HA has not recovered {waiting} yet. {starts if unplaced else ''}".strip()
        return blocked("ha", message, advice="That takes about three minutes. Check again then.")
    if unplaced:
        advice = "To prevent that, run `ha-manager set SERVICE --state disabled` once it is in `recovery`."
        return warning("ha", starts, advice=advice)
    return None


def ceph(facts: ReplacementFacts) -> Check | None:
    """Ask for consent to restoring the node's Ceph services, which is untested. None without Ceph."""
    if not facts.ceph.release:
        return None
    message = (
        f"{facts.name} ran Ceph. provd creates its monitor and manager again, and starts the OSDs that are "
        "in the machine. This was not tested with real Ceph."
    )
    return facts.newcomer.untested(Untested.CEPH, message, f"Ceph {facts.ceph.release}")


def ceph_packages(facts: ReplacementFacts) -> Check | None:
    """Check that the new system can get the Ceph packages that the node had. None without Ceph."""
    if not facts.ceph.release:
        return None
    risks = Risks(ceph_services=frozenset({"osd", *facts.ceph.daemons}), ceph_release=facts.ceph.release)
    return packages(evolve(facts.newcomer, old_system=evolve(facts.newcomer.old_system, risks=risks)))


CHECKS = (
    access,
    old_system,
    move,
    others,
    configuration,
    quorum,
    new_key,
    configuration_backup,
    settings,
    nic_mapping,
    plan,
    disks,
    copies,
    data_disks,
    guest_checks.guests,
    guest_checks.final_backups,
    guest_checks.restore_room,
    guest_checks.servers,
    guest_checks.machine_types,
    ha,
    ceph,
    ceph_packages,
)
INSTALLING = (disks, copies)
JOINING = tuple(check for check in CHECKS if check not in INSTALLING)


def run_replacement_checks(facts: ReplacementFacts) -> PreflightReport:
    """Run the replacement's own checks and the rebuild checks that still apply, and return the report."""
    checks = JOINING if facts.newcomer.manual_install else CHECKS
    own = [result for check in checks if (result := check(facts)) is not None]
    names = _RUNNING_NODE | {check.name for check in own}
    if facts.candidate is not None:
        names |= {reachability.UPLINK}  # The check `cards` has the same rule for another machine.
    if facts.cluster is not None and _others_must_go(facts.name, facts.cluster):
        names |= {"joining"}  # The check `quorum` has the whole way out.
    inherited = [check for check in run_checks(facts.newcomer).checks if check.name not in names]
    return PreflightReport(
        host_id=facts.host.id,
        hostname=facts.name,
        at=facts.newcomer.at,
        checks=(*own, *inherited),
        participle="replaced",
    )
