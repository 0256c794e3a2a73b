"""Whether provd can reach the cluster, with which credentials, and whether the releases match."""

from datetime import timedelta

from provd.baremetal.images.installer_mode import version_of
from provd.cluster.health import EXPIRES_SOON
from provd.cluster.ok_to_stop.facts import AUDITOR
from provd.cluster.ok_to_stop.quorum import reinstall_only_node
from provd.domain.checks import Check, blocked, impossible, ok, unknown, warning
from provd.domain.cluster.cluster import CREATE_CLUSTER_FIRST, FIELDS, NOT_IN_CLUSTER, Survey
from provd.domain.errors import Invalid
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host
from provd.domain.text.channels import use_option
from provd.domain.text.wording import listed
from provd.provisioning.preflight.facts import RebuildFacts

_GIVE_PASSWORD = use_option("--password-file FILE", '"cluster_password": "PASSWORD"')


def reached(facts: RebuildFacts) -> Check:
    """Check that the cluster which the host is to join responds, and through another node than the host.

    A standalone host passes, unless the cluster still lists it.
    """
    match facts.survey:
        case None if facts.old_system.is_still_node:
            return impossible(
                "cluster",
                f"{facts.name} is in the cluster, but is configured as a standalone host.",
                advice=_standalone_advice(facts),
            )
        case None if facts.choices.revives and not facts.choices.new_cluster:
            return ok("cluster", f"{facts.name} comes back as a standalone node.")
        case None if facts.choices.new_cluster:
            return ok("cluster", f"{facts.name} will be in the new cluster {facts.choices.new_cluster}.")
        case None if facts.first_node is not None and not facts.choices.is_rehearsal:
            is_first = facts.first_node.id == facts.host.id
            return _of_first_node(facts) if is_first else _of_further_node(facts, facts.first_node)
        case None:
            return ok("cluster", f"{facts.name} does not join a cluster.")
        case NoAnswer(reason) if facts.restoration.is_last_node:
            advice = f"If it does not work, switch it off, and run `provd host replace {facts.name}`."
            return impossible("cluster", f"No node answers that {facts.name} could join.", reason, advice)
        case NoAnswer(reason) if facts.first_node is not None and facts.first_node.id == facts.host.id:
            return unknown(
                "cluster",
                f"{facts.name} does not respond: {reason}. A rebuild restores no configuration backup.",
                advice=f"If it is dead, and provd has such a backup, run `provd host recover {facts.name}`. "
                "Without one, override this check in a rebuild.",
            )
        case NoAnswer(reason):
            return unknown(
                "cluster",
                f"The cluster does not respond: {reason}.",
                "quorum, guests, HA, replication, Ceph and links were not checked",
                "Run `provd cluster check`. provd needs the root password or an API token."
                if facts.credentials.password or facts.credentials.token
                else "Run `provd cluster connect`. To give the root password of the cluster for a single "
                f"rebuild instead, {_GIVE_PASSWORD}.",
            )
        case survey:
            pass
    if survey.cluster is None:
        message = f"{survey.asked} is not in the cluster."
        return impossible("cluster", message, f"Proxmox VE {survey.release}", NOT_IN_CLUSTER)
    if survey.cluster.is_standalone:
        return _of_standalone_node(facts, survey.asked.partition(" ")[0])
    online = sum(node.online for node in survey.cluster.nodes)
    evidence = f"checked via {survey.asked}; {online} of {len(survey.cluster.nodes)} nodes online"
    if facts.is_this_host(survey.asked.partition(" ")[0]) and len(survey.cluster.nodes) > 1:
        return blocked(
            "cluster",
            f"Only {facts.name} itself responds, and a node cannot remove itself from its cluster.",
            evidence,
            "Make the API of another node reachable (port 8006).",
        )
    return ok("cluster", f"The cluster {survey.cluster.name} responds.", evidence)


def _of_first_node(facts: RebuildFacts) -> Check:
    """Announce that provd manages its first node, or say how it can if it does not know the machine."""
    name = facts.name
    if not facts.becomes_single_node:
        return warning(
            "cluster",
            f"provd does not know the machine of {name}, so it installs it, but does not manage it yet.",
            advice="When it is ready, run `provd cluster connect` with its address. Or register its serial "
            f"number first: `provd host edit {name} --serial NUMBER`.",
        )
    is_chosen = facts.profile.repositories or facts.profile.subscription_key
    return warning(
        "cluster",
        f"provd manages {name} as a standalone node, and keeps an SSH key and an API token there. It backs "
        "up its configuration and looks for updates each day. Its accounts can sign in to provd."
        + ("" if is_chosen else " It gets the repository no-subscription, unless its profile names another."),
        advice=f"To install it without provd's access, first run {_opt_out(facts)}.",
    )


def _of_further_node(facts: RebuildFacts, first: Host) -> Check:
    """Offer a cluster with the first node. Without one, the host is installed, but not managed."""
    if facts.choices.is_addition:
        return _of_standalone_node(facts, first.hostname)
    connect = f"provd cluster connect {first.ip or 'ADDRESS'} --create-cluster NAME"
    command = "provd cluster create NAME" if facts.credentials.ssh_key else connect
    return warning(
        "cluster",
        f"{first.hostname} is in no cluster, so {facts.name} stays standalone, and provd does not manage it.",
        advice=f"To manage both, run `{command}` once {first.hostname} is ready, and install {facts.name} "
        f"after that. To keep it standalone, run {_opt_out(facts)}.",
    )


def _opt_out(facts: RebuildFacts) -> str:
    """Return the command that keeps the host unmanaged. An installation can be about to rename it."""
    return (
        f"`provd host edit {facts.host.mac if facts.choices.chooses_system else facts.name} --cluster none`"
    )


def _of_standalone_node(facts: RebuildFacts, node: str) -> Check:
    """Pass for the standalone node itself, and refuse any other host, which has no cluster to join."""
    if facts.is_this_host(node):
        return ok("cluster", f"{node} is a standalone node, and stays one.")
    return impossible(
        "cluster",
        f"{facts.name} cannot join {node}, which is a standalone node.",
        advice=f"{CREATE_CLUSTER_FIRST} provd manages only one standalone node, so a second one needs a "
        "provd of its own.",
    )


def _standalone_advice(facts: RebuildFacts) -> str:
    """Return the advice for a host that is configured as standalone, but is still in the cluster."""
    keep = (
        "To keep it in the cluster, run `provd export hosts.yaml`, remove its option `cluster` or give it "
        "the `product` pve there, and run `provd apply hosts.yaml`."
    )
    if facts.lookup.is_only_node(facts.name):
        return f"{keep} {reinstall_only_node(facts.name)}"
    if facts.lookup.node(facts.name) is None:
        return keep
    remove = f"provd host remove {facts.name} --cluster remove"
    return f"{keep} To take it out, run `{remove}`, and register it again."


def credentials(facts: RebuildFacts) -> Check | None:
    """Check that provd has the root password or an SSH key to remove and join the node."""
    if facts.survey is None:
        return None
    has = facts.credentials
    at_hand = {"root password": has.password, "API token": has.token, "SSH key": has.ssh_key}
    evidence = ", ".join(f"{name}: {'yes' if there else 'no'}" for name, there in at_hand.items())
    if not has.password and not has.ssh_key:
        action = "remove and join" if facts.cluster_node is not None else "join"
        return impossible(
            "credentials",
            f"provd needs the root password of the cluster or its own SSH key to {action} {facts.name}.",
            evidence,
            "Enter the password, or run `provd cluster connect` once.",
        )
    if not has.password:
        return ok("credentials", "provd uses its SSH key.", evidence)
    if has.ssh_key or facts.cluster_node is None:
        return ok("credentials", "provd has all credentials that it needs.", evidence)
    return warning(
        "credentials",
        "Without an SSH key, provd cannot put the node into HA maintenance, reboot it, or clean up under "
        "/etc/pve. Reboot it into its PXE boot manually.",
        evidence,
        "Run `provd cluster connect`, which creates the key.",
    )


def permissions(facts: RebuildFacts) -> Check | None:
    """Check that provd may read everything that it needs about the cluster, and warn if not."""
    if not isinstance(facts.survey, Survey):
        return None
    if not (denied := sorted(facts.survey.denied)):
        return ok("permissions", "provd may read everything it needs about the cluster.")
    return warning(
        "permissions",
        f"provd has no permission to read: {', '.join(FIELDS[field] for field in denied)}.",
        "; ".join(facts.survey.unseen[field] for field in denied),
        AUDITOR,
    )


def certificate(facts: RebuildFacts) -> Check | None:
    """Warn if the TLS certificate of the node through which the host joins expires soon or is unreadable."""
    if not isinstance(facts.survey, Survey) or facts.cluster is None:
        return None
    name = facts.survey.asked.partition(" ")[0]
    own = next((cert for cert in facts.survey.certificates if cert.node.lower() == name.lower()), None)
    if own is None or own.not_after is None:
        return warning("certificate", f"provd could not read when the certificate of {name} expires.")
    remaining = own.not_after - facts.at
    evidence = f"{own.fingerprint}, until {own.not_after:%Y-%m-%d}"
    if remaining > EXPIRES_SOON:
        return ok(
            "certificate", f"The certificate of {name} is valid for {remaining.days} more days.", evidence
        )
    when = f"expires in {remaining.days} days" if remaining > timedelta() else "has expired"
    return warning(
        "certificate",
        f"The certificate of {name} {when}. A renewed certificate has a new fingerprint.",
        evidence,
        "If proxmox.join_fingerprint names this certificate, update it after the renewal.",
    )


def release(facts: RebuildFacts) -> Check | None:
    """Warn if the image is newer than the other nodes, has an older major release, or that is unknown.

    The nodes of one cluster should have one major release (pvecm(1)).
    """
    if not isinstance(facts.survey, Survey) or facts.cluster is None:
        return None
    theirs = dict(facts.survey.releases) or {facts.survey.asked.partition(" ")[0]: facts.survey.release}
    others = {node: version for node, version in theirs.items() if not facts.is_this_host(node)} or theirs
    evidence = listed([f"{node} {version}" for node, version in sorted(others.items())], 16)
    image = facts.installer.image
    if not isinstance(image, str):
        return warning("release", "The release to be installed is unknown.", evidence)
    new = version_of(image)[0]
    majors = {_major(version) for version in others.values()}
    if "releases" in facts.survey.unseen or 0 in majors:
        sentence = f"Not all nodes report their release, so Proxmox VE {image} was not compared."
        return warning("release", sentence, evidence)
    stay = f"an image of Proxmox VE {max(majors)} and make it the default."
    if new < min(majors):
        age = "older"
        advice = f"Import {stay}"
    elif new > max(majors):
        age = "newer"
        advice = (
            f"To upgrade the cluster to Proxmox VE {new}, continue, and rebuild each other node too, as "
            f"`provd cluster rebuild` does. Otherwise import {stay}"
        )
    elif all(_is_older(version, image) for version in others.values()):
        if all(map(facts.is_this_host, others)):
            return ok("release", f"The only node gets the newer Proxmox VE {image}.", evidence)
        age = "newer"
        advice = "Update the cluster first with `provd cluster update`, or use an image of its release."
    else:
        return ok(
            "release",
            f"Proxmox VE {image} has the major release of the other nodes. If its packages are "
            "older than theirs, provd updates the new system before it joins.",
            evidence,
        )
    return warning(
        "release",
        f"Proxmox VE {image} is {age} than all other nodes. Migration may only work in one direction.",
        evidence,
        advice,
    )


def _is_older(version: str, image: str) -> bool:
    """Whether a node's version is known to be of an earlier release than the image."""
    try:
        return version_of(version) < version_of(image)
    except Invalid:
        return False


def _major(version: str) -> int:
    """Return the major number of a version such as `9.2`, or 0 if it has none."""
    digits = version.partition(".")[0]
    return int(digits) if digits.isascii() and digits.isdigit() and len(digits) < 4 else 0
