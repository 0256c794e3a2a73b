"""What a rebuild brings back, changes and loses."""

from provd.domain.checks import Check, blocked, ok, warning
from provd.domain.data_loss import Loss, Nature, check_losses
from provd.domain.failures import NoPlan
from provd.domain.provisioning.restore import Restore
from provd.domain.text.wording import size
from provd.host_os.restore.coverage import BACKUPS
from provd.host_os.restore.preview import PreviewItem, RestorePreview
from provd.provisioning.preflight.checks.data import layout
from provd.provisioning.preflight.checks.networking.network import kept_address
from provd.provisioning.preflight.facts import RebuildFacts


def rebuild_forecast(facts: RebuildFacts) -> RestorePreview | None:
    """Return what a rebuild restores, changes, archives and loses, or None if no old system is known."""
    files = facts.restoration.forecast
    if files is None and facts.cluster_node is None:
        return None
    files = files or RestorePreview(
        lost=[PreviewItem("all settings and data on the system disk, which provd could not read")]
    )
    installer = _installer_forecast(facts)
    return RestorePreview(
        installer.comes_back + files.comes_back,
        installer.changes + files.changes,
        installer.lost + files.lost,
        files.archived,
    )


def _installer_forecast(facts: RebuildFacts) -> RestorePreview:
    """Return what the installation itself keeps, changes and loses: name, address, layout, node ID, keys."""
    forecast = RestorePreview()
    kept = ["the name"]
    before = facts.install_facts.address
    after = facts.host.options.address or kept_address(facts)
    if before is not None and after is not None and before.cidr == after.cidr:
        kept.append(f"the address {after.cidr}")
    elif before is not None:
        forecast.changes.append(
            PreviewItem(f"the address {before.cidr} becomes {after.cidr if after else 'the one from DHCP'}")
        )
    if (old := facts.host.layout) is not None and not isinstance(facts.plan, NoPlan):
        kept += layout.kept(old, facts.plan)
        forecast.changes.extend(
            PreviewItem(sentence.rstrip(".")) for sentence in layout.changes(old, facts.plan)
        )
        if old.other_partitions:
            forecast.lost.append(PreviewItem("other partitions of the system disks", old.other_partitions))
    forecast.comes_back.append(PreviewItem(", ".join(kept)))
    if facts.cluster_node is not None and facts.host.options.nodeid in (None, facts.cluster_node.nodeid):
        forecast.comes_back.append(PreviewItem("node ID and votes"))
    forecast.changes.append(
        PreviewItem("new SSH keys for the host and for root, and empty logs", is_usual=True)
    )
    return forecast


def settings(facts: RebuildFacts) -> Check | None:
    """Check which settings and data of the old system would be lost.

    It blocks if guests or the cluster need them, or if the owner's data gets no copy.
    """
    forecast = rebuild_forecast(facts)
    restoration = facts.restoration
    if restoration.unread and (facts.is_running_node or restoration.restore is not Restore.CLEAN):
        message = f"provd could not read the settings and files of {facts.name}, so they would be lost."
        advice = "Check again" + ("." if facts.is_running_node else ", or choose a clean system.")
        return check_losses("settings", [Loss(message, Nature.UNREAD, advice, restoration.unread)])
    if (unused := restoration.unused) is not None:
        message = (
            f"{facts.name} is no longer in the cluster. A rebuild does not restore the settings that provd "
            f"saved on {unused.taken_at:%Y-%m-%d}."
        )
        if had := ", ".join(map(str, unused.facts.guests)):
            message += f" It does not bring back the guests that it had then: {had}."
        advice = f"To get the settings back, run `provd host replace {facts.host.hostname}` instead."
        return warning("settings", message, advice=advice)
    if forecast is None:
        return None
    advice = _how_to_keep(facts, forecast)
    needed = [str(item) for item in (*forecast.lost, *forecast.archived) if item.breaks]
    losses = (
        [Loss(f"Guests or the cluster need what would be lost. {'. '.join(needed)}.", advice=advice)]
        if needed
        else []
    )
    # A move keeps the old disk, and the check `backups` names the backups in /var/lib/vz.
    losses += [
        Loss(
            f"This would be erased without a copy. {item}.",
            item.nature,
            advice,
            has_copy=facts.choices.is_move,
        )
        for item in forecast.lost
        if item.blocks and not item.breaks and not (item.title == BACKUPS and facts.old_system.backups)
    ]
    if (check := check_losses("settings", losses)) is not None and check.blocks:
        return check
    sentences = [
        f"{words}: {titles}."
        for words, items in (
            ("This will be lost", forecast.lost),
            ("This is only kept in the archive", forecast.archived),
        )
        if (titles := "; ".join(dict.fromkeys(item.title for item in items if not item.is_usual)))
    ]
    if sentences:
        return warning("settings", " ".join(sentences), advice=advice)
    return ok("settings", f"provd found no setting or data of {facts.name} that would be lost.")


def _how_to_keep(facts: RebuildFacts, forecast: RestorePreview) -> str:
    """Return the advice on what a rebuild does not bring back."""
    restoration = facts.restoration
    advice = "Copy what you need to another disk."
    if any(item.blocks for item in forecast.lost):
        advice = "Move what you need to another disk, and delete the rest."
    if not facts.credentials.ssh_key:
        return f"{advice} provd restores more after `provd cluster connect`."
    if restoration.present is not None and (restoration.unarchived or not restoration.archive_room):
        room = size(restoration.archive_room)
        advice += f" The archive has {room}: raise `proxmox.archive_limit`, or make room on provd's disk."
        advice = f"{advice} {restoration.room_advice}".rstrip()
    if restoration.plan is not None and restoration.restore is not Restore.EVERYTHING:
        advice += " The choice `everything` restores added packages, users and files."
    return advice


def script(facts: RebuildFacts) -> Check | None:
    """Check that provd can read the script of the host's profile, if that has one."""
    if not facts.profile.script:
        return None
    if problem := facts.restoration.script_problem:
        is_own = facts.host.options.profile is not None and facts.host.options.profile.script
        owner = facts.name if is_own else f"the server type {facts.host.server_type}"
        message = f"The script of {owner} cannot run: {problem}."
        return blocked("script", message, advice="Put it there, or correct `script` in the profile.")
    return ok("script", f"The host runs {facts.profile.script} at the end.")
