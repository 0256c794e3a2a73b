"""The checks for each state of a cluster, each with its solution."""

from datetime import timedelta
from ipaddress import ip_address

import pytest
from attrs import evolve

from package.cluster.surveys import NOW, PIN, cluster, nodes, survey
from provd.cluster.health import Access, health_checks, problems_to_log
from provd.config.provisioning import ProxmoxSection
from provd.domain.checks import Check, Result
from provd.domain.cluster.cluster import Certificate, Cluster, HaService, Survey
from provd.domain.errors import HostKeyMismatch, SshFailed
from provd.system.ssh.ssh_client import AuthRefused

OTHER = ":".join(["BB"] * 32)
SECTION = ProxmoxSection(existing_node=ip_address("10.0.0.1"), join_fingerprint=PIN)
EQUIPPED = Access(
    password=False,
    token="provd@pve!reads",
    public_key="ssh-ed25519 AAAA provd",
    ssh_results=dict.fromkeys(("pve1", "pve2", "pve3")),
)


def said(found: Survey | None, access: Access = EQUIPPED, failure: str = "") -> list[Check]:
    return health_checks(SECTION, access, found, failure, NOW)


def only(checks: list[Check], check: str) -> Check:
    [found] = [other for other in checks if other.name == check and other.result is not Result.OK]
    return found


def test_a_healthy_cluster_has_no_findings() -> None:
    """Three nodes, a token, and an SSH key that works everywhere."""
    checks = said(survey(cluster()))
    assert {check.result for check in checks} == {Result.OK}
    assert "3 of 3 votes present, 2 needed" in [check.evidence for check in checks]


@pytest.mark.parametrize(
    ("lab", "result", "votes"),
    [
        (cluster(3, away=1), Result.WARNING, "2 of 3"),
        (cluster(2), Result.WARNING, "2 of 2"),
        (cluster(1), Result.WARNING, "1 of 1"),
        (cluster(3, away=2), Result.BLOCKED, "1 of 3"),
    ],
)
def test_votes(lab: Cluster, result: Result, votes: str) -> None:
    """No spare vote is a warning. Without quorum the check is blocked."""
    found = only(said(survey(lab)), "quorum")
    assert found.result == result
    assert votes in found.evidence
    assert found.advice


def test_an_offline_node() -> None:
    """The finding has its name."""
    assert "pve4" in only(said(survey(cluster(4, away=1))), "members").message


@pytest.mark.parametrize(
    ("access", "check", "words"),
    [
        (evolve(EQUIPPED, token=""), "access", "provd cluster connect"),
        (evolve(EQUIPPED, public_key=""), "SSH key", "provd cluster connect"),
    ],
)
def test_missing_credentials(access: Access, check: str, words: str) -> None:
    """With the commands that create them."""
    found = only(said(survey(cluster()), access), check)
    assert found.result is Result.WARNING
    assert words in found.advice


@pytest.mark.parametrize(
    ("error", "advice"),
    [(AuthRefused, "authorized_keys"), (HostKeyMismatch, "cluster forget pve2"), (SshFailed, "are running")],
)
def test_failed_ssh_logins(error, advice) -> None:
    """If some nodes reject the key, this is a warning; if all do, a problem."""
    some = said(survey(cluster()), evolve(EQUIPPED, ssh_results={"pve1": None, "pve2": error("no")}))
    assert "pve2" in only(some, "SSH").message
    assert advice in only(some, "SSH").advice
    none = said(survey(cluster()), evolve(EQUIPPED, ssh_results={"pve2": error("no")}))
    assert [advice in check.advice for check in none if check.result is Result.BLOCKED] == [True]


def test_a_single_node_without_corosync_has_no_others_to_doubt():
    found = said(survey(cluster(1, quorate=False)))
    assert {check.result for check in found if check.name == "members"} == {Result.OK}
    assert only(found, "quorum").result is Result.BLOCKED


def test_a_token_that_does_not_see_the_guests() -> None:
    """The finding names the missing privilege."""
    hidden = survey(cluster(), unseen={"guests": "no VM.Audit"}, denied=frozenset({"guests"}))
    found = only(said(hidden), "permissions")
    assert found.evidence == "no VM.Audit"
    assert "PVEAuditor" in found.advice


def test_data_that_cannot_be_read() -> None:
    """After a rebuild, some nodes do not accept the new certificate yet. That is no missing permission."""
    found = said(survey(cluster(), unseen={"releases": "status 596"}))
    assert only(found, "cluster data").evidence == "status 596"
    assert all(check.name != "permissions" for check in found)


@pytest.mark.parametrize(
    ("days", "date"), [(29, None), (28, "2026-05-29"), (1, "2026-05-02"), (-1, "2026-04-30")]
)
def test_certificates_that_expire(days: int, date: str | None) -> None:
    """Four weeks before, with the name of the node."""
    certificate = Certificate(node="pve2", fingerprint="2", not_after=NOW + timedelta(days=days))
    found = survey(cluster(), certificates=(Certificate(node="pve1", fingerprint=PIN), certificate))
    checks = [line for line in said(found) if line.name == "certificates"]
    assert bool(checks) is (date is not None)
    assert all(date in check.message and "pve2" in check.message for check in checks if date)


def test_the_configuration_names_a_former_node() -> None:
    """By address and certificate. An address in another network is accepted."""
    changed = (Certificate(node="pve1", fingerprint=OTHER),)
    moved = evolve(cluster(), nodes=nodes(3)[1:])
    assert only(said(survey(moved, certificates=())), "proxmox.existing_node")
    away = survey(moved, certificates=()).with_back({"pve1"})
    assert "proxmox.existing_node" not in {line.name for line in said(away)}, "it is being rebuilt"
    checks = said(survey(cluster(), certificates=changed))
    [found] = [check for check in checks if check.name == "proxmox.join_fingerprint"]
    assert PIN in found.evidence
    assert OTHER in found.evidence
    assert found.result == Result.OK
    assert found.advice == ""
    inside = tuple(evolve(node, address=None, links={0: f"192.168.9.{node.nodeid}"}) for node in nodes(3))
    assert Result.WARNING not in {line.result for line in said(survey(evolve(cluster(), nodes=inside)))}


def test_other_findings() -> None:
    """Different releases, maintenance mode, HA services in error state, a QDevice."""
    found = said(
        survey(
            cluster(4, qdevice_votes=1, qdevice_online=False),
            releases={"pve1": "9.1.4", "pve2": "8.4.14"},
            ha_maintenance=frozenset({"pve3"}),
            ha_services=(HaService(sid="vm:100", node="pve1", state="error"),),
        )
    )
    text = " ".join(
        f"{check.name} {check.message} {check.evidence}" for check in found if check.result is Result.WARNING
    )
    assert all(fact in text for fact in ("pve2 8.4.14", "HA pve3", "vm:100", "QDevice"))


def test_a_qdevice_is_fine_only_if_it_breaks_a_tie():
    checks = [check for count in (1, 2, 3) for check in said(survey(cluster(count, qdevice_votes=1)))]
    results = [check.result for check in checks if check.name == "QDevice"]
    assert results == [Result.WARNING, Result.OK, Result.WARNING]


def test_no_cluster_and_an_unreachable_cluster() -> None:
    """Only the second one is a problem."""
    [alone] = health_checks(ProxmoxSection(), EQUIPPED, None, "", NOW)
    assert alone.result is Result.OK
    assert "restart corosync" in only(said(survey(None)), "cluster").advice
    failed = only(said(None, failure="pve1: Connection refused"), "cluster")
    assert failed.result == Result.BLOCKED
    assert "Connection refused" in failed.message


def test_events_for_the_activity_log() -> None:
    """Offline nodes and lost quorum. None for a healthy cluster."""
    assert problems_to_log(survey(cluster())) == {}
    assert problems_to_log(survey(cluster(3, away=2))).keys() == {"offline/pve2", "offline/pve3", "quorum"}


def test_a_node_that_an_operation_keeps_offline_is_not_called_online():
    checks = said(survey(cluster(away=1)).with_back({"pve3"}))
    [nodes] = [check for check in checks if check.name == "members"]
    assert nodes.result == Result.OK
    assert "pve3 offline" in nodes.message
