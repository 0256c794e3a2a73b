"""In the dry run of a rollout, a node is not asked once more for each other node."""

from package.proxmox.traffic import counting
from provd.domain.operations import Kind
from provd.updates.start import ClusterUpdateRequest
from scenarios.cluster.connecting import connected


async def test_the_checks_of_an_update_share_their_answers(tmp_path):
    async with connected(tmp_path, 3) as parts:
        with counting() as traffic:
            found = await parts.updates.rollouts.check(ClusterUpdateRequest(), Kind.UPDATE)
        assert [report.update_preview.restarts for report, _ in found] == [True] * 3
        assert not any(facts.survey.asked.startswith(facts.name) for _, facts in found)
        assert traffic.requests["/cluster/tasks"] == 2, (
            "the second survey is for the node that gave the first"
        )
        assert traffic.logins.total() <= 7 * 3 + 2
