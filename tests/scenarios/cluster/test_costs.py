"""What operations cost the cluster. `tests/benchmarks/costs.py` prints the present counts."""

import pytest

from scenarios.cluster.costs import WORKS, Costs, counted_programs, measure

MEASURED = {
    "update": Costs(logins=18, requests=205, programs=1557, in_series=20),
    "rebuild": Costs(logins=33, requests=295, programs=1521, in_series=6),
    "rescue": Costs(logins=6, requests=128, programs=664, in_series=15),
    "forecast": Costs(logins=4, requests=51, programs=179, in_series=2),
}


@pytest.mark.parametrize("work", WORKS)
async def test_no_count_grows_by_a_quarter(simulation, tmp_path, work):
    simulation.seed = 1  # That of `MEASURED`. The seed decides which commands overlap and need two logins.
    costs = await measure(work, tmp_path)
    for count, measured in zip(costs, MEASURED[work], strict=True):
        assert 0 < count < 1.25 * measured, costs


async def test_each_program_counts_once(simulation, world, tmp_path):
    server = simulation.ssh_servers[world.nodes["pve1"].root]
    with counted_programs(simulation, tmp_path / "programs") as count_programs:
        await simulation.execute(server, "(echo a) | /bin/cat; exec /bin/true", b"")
    assert count_programs() == len(["sh", "cat", "true"])
