"""What a rebuild of a node would affect: provd itself, HA maintenance and rules, backups."""

from attrs import evolve

from provd.cluster.drain.plan import plan_guests
from provd.cluster.ok_to_stop.guests import MOVE_FIRST, guests
from provd.domain.checks import Check, blocked, impossible, ok, unknown, warning
from provd.domain.failures import NoAnswer
from provd.domain.text.wording import counted, listed
from provd.provisioning.preflight.facts import RebuildFacts


def own_guest(facts: RebuildFacts) -> Check | None:
    """Block the rebuild if provd runs in a guest on the host, unless that guest migrates first.

    provd does not erase itself, whatever the operator forces.
    """
    if not facts.guards.own_guest:
        return None
    moving = guests(facts.stop_request, facts)
    stays = any(
        guest.vmid == facts.guards.own_vmid for guest in plan_guests(facts.stop_request, facts).via_backup
    )
    if facts.drains and moving is not None and not moving.blocks and not stays:
        return warning("provd", f"{facts.guards.own_guest}. It migrates to another node first.")
    advice = (
        "Migrate that guest yourself, or resolve the check `guests`." if facts.choices.drain else MOVE_FIRST
    )
    if facts.is_only_node or (stays and facts.drains):
        advice = "Move provd to another machine first: see `provd manual backups`."
    return impossible("provd", f"{facts.guards.own_guest}.", advice=advice)


def maintenance(facts: RebuildFacts) -> Check | None:
    """Warn if the node is already in HA maintenance, and say whether provd ends that after the rebuild."""
    if (survey := facts.node_survey) is None or survey.ha_maintenance is None:
        return None
    if any(facts.is_this_host(node) for node in survey.ha_maintenance):
        if facts.credentials.ssh_key:
            return warning(
                "maintenance", f"{facts.name} is in HA maintenance. provd ends it after the rebuild."
            )
        return warning(
            "maintenance",
            f"{facts.name} is in HA maintenance, and will still be after the rebuild.",
            advice=f"Afterwards, run `ha-manager crm-command node-maintenance disable {facts.name}` on a "
            "node.",
        )
    others = listed(sorted(survey.ha_maintenance)) or "none"
    return ok("maintenance", f"{facts.name} is not in HA maintenance.", f"in maintenance: {others}")


def backups(facts: RebuildFacts) -> Check | None:
    """Block the rebuild if backups of guests on the system disk would be erased, or could not be listed."""
    count = facts.old_system.backups if facts.contents else facts.old_system.listed_backups
    if count is None:  # The check `system` says why.
        return None
    if isinstance(count, NoAnswer):
        advice = "Check again in a minute, or run `provd cluster connect`."
        return unknown("backups", f"provd could not list the backups on {facts.name}.", count.reason, advice)
    if not count:
        return ok("backups", "No backup of a guest is on the system disk.")
    return blocked(
        "backups",
        f"{counted(count, 'backup')} in /var/lib/vz/dump would be erased.",
        advice="Copy what you need to another storage, and delete the rest.",
    )


def rules(facts: RebuildFacts) -> Check | None:
    """Report the HA rules and groups that name the node, and that apply again after the rebuild."""
    if (survey := facts.node_survey) is None:
        return None
    if survey.ha_rules is None:
        return facts.unreadable("rules", "provd could not read the HA rules.", "ha_rules")
    naming = [
        f"{rule.kind} {rule.id}" for rule in survey.ha_rules if any(map(facts.is_this_host, rule.nodes))
    ]
    evidence = f"rules and groups in the cluster: {len(survey.ha_rules)}"
    if not naming:
        return ok("rules", f"No HA rule names {facts.name}.", evidence)
    sentence = f"These HA rules name {facts.name} and will apply again after the rebuild: {listed(naming)}."
    return evolve(warning("rules", sentence, evidence), routine=True)
