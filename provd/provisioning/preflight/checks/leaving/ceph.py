"""Whether a node runs Ceph, and whether its services survive a rebuild."""

from provd.baremetal.images.installer_mode import version_of
from provd.cluster.ok_to_stop import ceph as gate
from provd.domain.checks import Check, impossible, ok, unknown, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.untested import Untested
from provd.domain.failures import NoAnswer
from provd.domain.provisioning.profile import Repositories
from provd.domain.text.wording import listed
from provd.host_os.ceph.osds import RELEASES
from provd.provisioning.preflight.facts import RebuildFacts
from provd.proxmox.read.node.machine import CEPH
from provd.proxmox.read.node.risks import Risks


def runs_ceph(facts: RebuildFacts) -> bool:
    """Whether the host's node runs Ceph, according to the cluster, its services or only its disks."""
    return facts.cluster_node is not None and (
        gate.runs_ceph(facts) or bool(_osd_disks(facts) or _services(facts))
    )


def osds(facts: RebuildFacts) -> Check | None:
    """Check whether the node runs Ceph, and if so, whether its OSDs survive the rebuild."""
    survey = facts.survey
    node = facts.cluster_node
    if not isinstance(survey, Survey) or node is None:
        return None
    evidence = f"the cluster lists Ceph on {listed(sorted(survey.ceph_nodes or ())) or 'no node'}"
    if runs_ceph(facts):
        return _check_osds_survive(facts, evidence)
    if survey.ceph_nodes is None:
        return facts.unreadable("ceph", "provd could not read which nodes run Ceph.", "ceph_nodes")
    if node.name in survey.ceph_unread and not isinstance(facts.old_system.risks, Risks):
        message = f"provd could not ask {facts.name} whether it runs Ceph."
        if reason := survey.why_ceph_is_unknown(node):
            return unknown("ceph", message, reason, "Make sure that it runs, and check again in a minute.")
        return warning("ceph", f"{message} No storage uses Ceph.", survey.ceph_unread[node.name])
    return ok("ceph", f"{facts.name} does not run Ceph.", evidence)


def packages(facts: RebuildFacts) -> Check | None:
    """Check that the new system can install the release of Ceph that the old one runs."""
    if not isinstance(facts.old_system.risks, Risks) or not facts.old_system.risks.ceph_services:
        return None
    name = "ceph packages"
    release = facts.old_system.risks.ceph_release
    profile = facts.profile
    if not release:
        return impossible(name, f"provd could not read which release of Ceph {facts.name} runs.")
    if profile.subscription_key and profile.repositories is None and facts.old_system.risks.ceph_enterprise:
        return impossible(
            name,
            "Ceph comes from the enterprise repository. The profile has a key, but names no repository.",
            advice="In its profile, also set `repositories: enterprise`.",
        )
    has_no_key = profile.repositories is Repositories.ENTERPRISE and not profile.subscription_key
    if has_no_key or (profile.repositories is None and facts.old_system.risks.ceph_enterprise):
        return impossible(
            name,
            "Ceph comes from the enterprise repository, but the new system would have no subscription.",
            advice="In its profile, set `repositories: enterprise` and `subscription_key`, or "
            "`repositories: no-subscription`.",
        )
    offered = (
        RELEASES.get(version_of(facts.installer.image)[0]) if isinstance(facts.installer.image, str) else None
    )
    # The names of Ceph's releases are in alphabetical order. A newer one comes with the cluster's versions,
    # which provd installs first.
    is_newer = release > max(map(max, RELEASES.values()))
    if offered is None or (is_newer and not _keeps_major_release(facts)):
        return unknown(name, f"provd does not know whether the new system can install Ceph {release}.")
    if release not in offered and not is_newer:
        return impossible(
            name,
            f"{facts.name} runs Ceph {release}, but Proxmox VE {facts.installer.image} "
            f"offers only {listed(offered)}.",
            advice="Upgrade Ceph first, or install the release of Proxmox VE that the node has now.",
        )
    if profile.repositories is None and facts.old_system.risks.ceph_enterprise is None:
        return unknown(
            name,
            f"provd could not read from which repository {facts.name} gets Ceph.",
            advice="Correct the errors of `apt-get indextargets` on it, or set `repositories` in its "
            "profile.",
        )
    return ok(name, f"Proxmox VE {facts.installer.image} offers Ceph {release}.")


def _keeps_major_release(facts: RebuildFacts) -> bool:
    """Whether the image has the major release of Proxmox VE that the node runs."""
    releases = facts.survey.releases if isinstance(facts.survey, Survey) else {}
    own = next((release for node, release in releases.items() if facts.is_this_host(node)), "")
    return own.partition(".")[0] == str(facts.installer.image).partition(".")[0]


def _services(facts: RebuildFacts) -> frozenset[str]:
    """Return the kinds of Ceph services that the node has reported, such as `osd`. Empty if unknown."""
    return facts.old_system.risks.ceph_services if isinstance(facts.old_system.risks, Risks) else frozenset()


def _check_osds_survive(facts: RebuildFacts, evidence: str) -> Check:
    """Return the check for a node with Ceph: it blocks if OSDs may be erased, and else needs consent."""
    lost = [device for device in facts.erased if device in _osd_disks(facts)]
    unplaced = "osd" in _services(facts) and not _osd_disks(facts)
    if lost or unplaced or not facts.contents or isinstance(facts.old_system.risks, NoAnswer):
        where = f"on {listed(lost)}" if lost else "if they are on the disks that will be erased"
        message = f"{facts.name} runs Ceph: a rebuild would destroy its OSDs {where}."
        return impossible("ceph", message, evidence, gate.REMOVE_FIRST)
    return facts.untested(
        Untested.CEPH,
        f"{facts.name} runs Ceph. provd keeps its OSDs, but this was not tested with OSDs on real disks.",
        evidence,
    )


def _osd_disks(facts: RebuildFacts) -> list[str]:
    return [device for device, contents in facts.contents.items() if CEPH in contents]
