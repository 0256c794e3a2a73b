"""The health checks that show whether nodes can be rebuilt safely. Pure functions of a cluster survey."""

from collections.abc import Iterator, Mapping
from datetime import datetime, timedelta

from attrs import frozen

from provd.config.provisioning import ProxmoxSection
from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.domain.cluster.cluster import FIELDS, NOT_IN_CLUSTER, Cluster, Node, Survey, cluster_label
from provd.domain.cluster.quorum import WITHOUT_QDEVICE, reboot_warning
from provd.domain.errors import HostKeyMismatch, SshFailed
from provd.domain.health import QDevice, Vote
from provd.domain.text.channels import end_maintenance
from provd.domain.text.wording import listed
from provd.domain.updates.support import ended_support
from provd.system.ssh.ssh_client import AuthRefused

EXPIRES_SOON = timedelta(days=28)
"""How long before its expiry a certificate gets a warning.

Proxmox VE renews its own two weeks before, and those from ACME a month before.
"""

CONNECT = "Run `provd cluster connect`. It asks for the root password once, and creates token and key."


@frozen(kw_only=True)
class Access:
    """provd's credentials for the cluster."""

    password: bool
    token: str = ""
    """The name of the API token, as USER@REALM!ID. Empty if there is none."""
    public_key: str
    """The SSH key, as a line for `authorized_keys`. Empty if there is none."""
    ssh_results: Mapping[str, SshFailed | None] | None = None
    """The error of the SSH login on each node, or None for a success. None if SSH was not tried."""


def health_checks(
    section: ProxmoxSection,
    access: Access,
    survey: Survey | None,
    failure: str,
    now: datetime,
    lost: Mapping[str, QDevice] | None = None,
) -> list[Check]:
    """Return all health checks of provd's credentials and of the surveyed cluster.

    `failure` says why there is no survey, and is empty if provd has no credentials for one. `lost` has the
    nodes that lack the vote of the QDevice.
    """
    if section.existing_node is None:
        return [ok("cluster", "Not used: no cluster is connected.")]
    return [*check_credentials(access), *check_cluster(section, access, survey, failure, now, lost or {})]


def check_cluster(
    section: ProxmoxSection,
    access: Access,
    survey: Survey | None,
    failure: str,
    now: datetime,
    lost: Mapping[str, QDevice],
) -> Iterator[Check]:
    """Yield the checks of quorum, nodes, certificates, releases, HA, QDevice, permissions and SSH.

    If the survey has failed or the node is in no cluster, yield one blocking check instead. Without a survey
    and without a `failure`, yield nothing.
    """
    if survey is None:
        if failure:
            yield blocked(
                "cluster",
                f"The cluster does not respond: {failure}.",
                advice="Start a node, or correct the settings under proxmox and credentials. To bring back a "
                "node that is dead or being moved, press “Replace…” on its page, or see "
                "`provd host sheet HOST`.",
            )
        return
    cluster = survey.cluster
    if cluster is None:
        yield blocked("cluster", f"{survey.asked} is not in the cluster.", advice=NOT_IN_CLUSTER)
        return
    if cluster.is_standalone:
        yield ok("members", f"{cluster.nodes[0].name} is a standalone node, so it needs no quorum.")
    else:
        yield from check_quorum(cluster)
        yield from check_nodes_online(cluster, survey.expected_back)
    yield from check_configured_node(section, survey, cluster)
    yield from check_certificate_expiry(survey, now)
    yield from check_releases(survey)
    yield from check_support(survey, now)
    yield from check_ha(survey)
    yield from [missing_vote(lost)] if lost else check_qdevice(cluster)
    yield from check_unread_data(survey, access)
    yield from check_ssh_logins(cluster, access)


# --- credentials ----------------------------------------------------------------------------------


def check_credentials(access: Access) -> Iterator[Check]:
    """Yield a check that provd has an API token or the root password, and a warning if it has no SSH key."""
    token = f"the API token {access.token}" if access.token else ""
    reads = "the root password" if access.password else token
    if reads:
        yield ok("access", f"provd checks the cluster with {reads}.")
    else:
        yield warning(
            "access",
            "There is neither an API token nor the root password: provd cannot monitor the cluster, and asks "
            "for the password at each rebuild.",
            advice=CONNECT,
        )
    if not access.public_key:
        yield warning(
            "SSH key",
            "There is no SSH key: provd cannot put nodes into HA maintenance, stop the old system of a "
            "rebuilt node from rejoining, or clean up after it.",
            advice=CONNECT,
        )


def check_unread_data(survey: Survey, access: Access) -> Iterator[Check]:
    """Yield checks for the data that the survey could not read: for lack of permission, or for an error."""
    if denied := sorted(survey.denied):
        yield warning(
            "permissions",
            f"provd has no permission to read: {', '.join(FIELDS[field] for field in denied)}.",
            survey.unseen[denied[0]],
            f"On a node, run `pveum acl modify / --tokens '{access.token or 'provd@pve!reads'}' --roles "
            "PVEAuditor`, and the same with --users for its user.",
        )
    for field in sorted(survey.unseen.keys() - survey.denied):
        yield unknown("cluster data", f"provd could not read: {FIELDS[field]}.", survey.unseen[field])


def check_ssh_logins(cluster: Cluster, access: Access) -> Iterator[Check]:
    """Yield the results of the SSH logins: a warning per failed node, and a blocker if none works.

    Yields nothing if there is no key, or SSH was not tried.
    """
    if not access.public_key or access.ssh_results is None:
        return
    failed = {name: error for name, error in sorted(access.ssh_results.items()) if error}
    for name, error in failed.items():
        yield warning("SSH", f"SSH to {name} failed: {error}.", advice=ssh_advice(access, name, error))
    if working := sorted(access.ssh_results.keys() - failed.keys()):
        yield ok("SSH", f"SSH works on {', '.join(working)}.")
    elif failed:
        yield blocked(
            "SSH", "SSH works on none of the nodes.", advice=ssh_advice(access, *next(iter(failed.items())))
        )


def ssh_advice(access: Access, name: str, error: SshFailed) -> str:
    """Return how to fix a failed SSH login on a node: a refused key, a new host key, or no connection."""
    if isinstance(error, AuthRefused):
        return f"On {name}, add the line `{access.public_key}` to /etc/pve/priv/authorized_keys."
    if isinstance(error, HostKeyMismatch):
        return f"If {name} was reinstalled, run `provd cluster forget {name}` to accept its new host key."
    return f"Check that {name} and its sshd are running, and that its firewall lets provd in."


# --- the cluster ----------------------------------------------------------------------------------


def check_quorum(cluster: Cluster) -> Iterator[Check]:
    """Yield one check of the quorum: blocked if it is lost or forced, a warning if no vote is to spare."""
    spare = cluster.spare_votes()
    votes = f"{cluster.votes_without()} of {cluster.expected_votes} votes present, {cluster.quorum} needed"
    lost = "The cluster has no quorum, so its configuration is read-only."
    if cluster.is_frozen:
        advice = "Check `systemctl status corosync` on each node. It has probably stopped on one."
        yield blocked("quorum", lost, advice=advice)
    elif cluster.has_lowered_votes:
        advice = f"Start or replace {', '.join(cluster.offline)}. {reboot_warning(cluster)}"
        yield blocked("quorum", "The cluster has quorum only with lowered votes.", votes, advice)
    elif not cluster.quorate or spare < 0:
        yield blocked(
            "quorum",
            lost,
            votes,
            "Bring its other nodes back. Use `pvecm expected` only if they are off and stay off: HA may then "
            "start their guests, and a guest that runs twice destroys its shared disks."
            + ("" if cluster.qdevice_online else f" {WITHOUT_QDEVICE}."),
        )
    elif len(cluster.nodes) == 1:
        yield warning(
            "quorum",
            "The cluster has a single node, which has no quorum while another one joins.",
            votes,
            "Do not change this node while another one joins.",
        )
    elif spare == 0:
        if cluster.offline:
            advice = "Bring offline nodes back, or replace dead ones."
        elif not cluster.qdevice_votes:
            advice = "Add a vote: another node or a QDevice."
        else:
            advice = "Check the QDevice."
        yield warning("quorum", "Quorum holds with no votes to spare.", votes, advice)
    else:
        yield ok("quorum", f"Quorum holds with {spare} {'vote' if spare == 1 else 'votes'} to spare.", votes)


def check_nodes_online(cluster: Cluster, expected_back: frozenset[str] = frozenset()) -> Iterator[Check]:
    """Yield a warning for each offline node, or one passing check if all are online.

    The result is unknown if the node that answered has probably lost corosync.
    """
    if cluster.is_frozen and len(cluster.nodes) > 1:
        yield unknown("members", "The node that answered may list others as online that are not.")
    elif not cluster.offline and (busy := sorted(filter(cluster.node, expected_back))):
        yield ok("members", f"An operation may keep {listed(busy)} offline. All other nodes are online.")
    elif not cluster.offline:
        yield ok("members", f"All {len(cluster.nodes)} nodes of {cluster.name} are online.")
    for name in cluster.offline:
        yield warning(
            "members",
            f"{name} is offline.",
            advice="Start it, unless `provd status` warns against it. If it runs, check its network and "
            "corosync. If it is dead, run "
            f"`provd host rescue {name.lower()}` for its guests, then `provd host replace {name.lower()}`.",
        )


def check_configured_node(section: ProxmoxSection, survey: Survey, cluster: Cluster) -> Iterator[Check]:
    """Yield a warning if `proxmox.existing_node` and its fingerprint match no node of the cluster.

    If that node only has a new certificate, yield a passing check that says so.
    """
    address = str(section.existing_node)
    pinned = section.join_fingerprint
    served = {certificate.node: certificate.fingerprint for certificate in survey.certificates}
    node = next((node for node in cluster.nodes if address in addresses(node)), None)
    if node is None and pinned not in served.values():
        if any(cluster.node(name) is None for name in survey.expected_back):
            return  # the configured node may be the one that is being rebuilt
        yield warning(
            "proxmox.existing_node",
            f"{address} does not seem to belong to {cluster_label(cluster.name)}.",
            advice="Set it and proxmox.join_fingerprint to a permanent node. Until then, provd uses the "
            "nodes it remembers.",
        )
    elif node is not None and (current := served.get(node.name)) is not None and current != pinned:
        yield ok(
            "proxmox.join_fingerprint",
            f"{node.name} has a new certificate, which the cluster confirms. provd accepts it.",
            f"configured: {pinned}, current: {current}",
        )


def addresses(node: Node) -> set[str]:
    """Return the node's corosync link addresses and its own IP address, as text."""
    return {*node.links.values(), *([str(node.address)] if node.address is not None else [])}


def check_certificate_expiry(survey: Survey, now: datetime) -> Iterator[Check]:
    """Yield a warning for each node whose certificate has expired, or expires within `EXPIRES_SOON`."""
    for cert in survey.certificates:
        if cert.not_after is None or cert.not_after - now > EXPIRES_SOON:
            continue
        expires = "expired" if cert.not_after <= now else "expires"
        yield warning(
            "certificates",
            f"The certificate of {cert.node} {expires} on {cert.not_after:%Y-%m-%d}.",
            advice=f"On {cert.node}, run `pvecm updatecerts --force` and `systemctl restart pveproxy`. "
            "If it is from ACME or your own, renew it that way.",
        )


def check_releases(survey: Survey) -> Iterator[Check]:
    """Yield a warning if the nodes run different Proxmox VE releases."""
    if len(set(survey.releases.values())) > 1:
        releases = ", ".join(f"{name} {release}" for name, release in sorted(survey.releases.items()))
        yield warning(
            "releases",
            "The nodes run different Proxmox VE releases.",
            releases,
            "Upgrade all of them to one release.",
        )


def check_support(survey: Survey, now: datetime) -> Iterator[Check]:
    """Yield a warning for each Proxmox VE release in the cluster whose support has ended."""
    ended = {name: ended_support(release, now) for name, release in sorted(survey.releases.items())}
    for support in dict.fromkeys(filter(None, ended.values())):
        names = listed([name for name, status in ended.items() if status == support])
        yield warning("support", support.message(names), advice=support.advice)


def check_ha(survey: Survey) -> Iterator[Check]:
    """Yield a warning for each node in HA maintenance, and each HA service in error, fence or recovery."""
    for name in sorted(survey.ha_maintenance or ()):
        yield warning(
            "HA",
            f"{name} is in HA maintenance, which does not end with a restart or rebuild.",
            advice=f"When it is back, {end_maintenance(name)}.",
        )
    for service in survey.ha_services or ():
        if service.state in ("error", "fence", "recovery"):
            sentence = f"The HA service {service.sid} is in state {service.state}."
            yield warning("HA", sentence, advice="Run `ha-manager status` for details.")


def missing_vote(lost: Mapping[str, QDevice]) -> Check:
    """Return the warning that some nodes lack the QDevice's vote, with the steps to get it back.

    `lost` has the state of the QDevice on each of these nodes.
    """
    restart = "run `systemctl restart corosync-qdevice`"
    steps = []
    if withheld := [name for name, qdevice in lost.items() if qdevice.vote is Vote.WITHHELD]:
        server = lost[withheld[0]].server or "its server"
        steps.append(
            f"On {server}, run `systemctl start corosync-qnetd`. If the vote is not back after a minute, "
            f"check the network to it, and {restart} on {listed(withheld)}."
        )
    if stopped := [name for name in lost if name not in withheld]:
        steps.append(f"On {listed(stopped)}, {restart}.")
    message = f"The vote of the QDevice is missing on {listed(lost)}, so the cluster survives fewer failures."
    return warning("QDevice", message, advice=" ".join(steps))


def check_qdevice(cluster: Cluster) -> Iterator[Check]:
    """Yield a check that the QDevice, if there is one, is connected and makes the number of votes odd."""
    if not cluster.qdevice_votes:
        return
    votes = f"{cluster.qdevice_votes} of {cluster.expected_votes} votes"
    if not cluster.qdevice_online:
        yield warning(
            "QDevice", "The QDevice is not connected.", votes, "Start corosync-qnetd on its server."
        )
    elif cluster.expected_votes % 2 == 0:
        yield warning(
            "QDevice",
            "The QDevice makes the number of votes even, so the cluster depends on it and gains nothing.",
            votes,
            "Unless a node is being rebuilt, run `pvecm qdevice remove`.",
        )
    else:
        yield ok("QDevice", "The QDevice is connected.", votes)


# --- changes ----------------------------------------------------------------------------------------


def problems_to_log(survey: Survey) -> Mapping[str, tuple[str, str]]:
    """Return the offline nodes and a lost quorum as problems for the activity log.

    Each key has two messages: one for when the problem begins, and one for when it ends.
    """
    cluster = survey.cluster
    if cluster is None:
        return {}
    problems = {
        f"offline/{node.name}": (
            f"cluster node {node.name} is offline",
            f"cluster node {node.name} is online again or was removed",
        )
        for node in cluster.nodes
        if not node.online
    }
    if not cluster.quorate:
        problems["quorum"] = ("the cluster lost its quorum", "the cluster has quorum again")
    return problems
