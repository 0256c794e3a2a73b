"""A cluster is no different because provd watches it. PROVD_HOMELABS=7,20-30 runs other lives."""

import pytest

from scenarios.homelabs.builder import build
from scenarios.homelabs.ordinary.generator import OrdinaryLife
from scenarios.homelabs.ordinary.outcome import differences
from scenarios.homelabs.ordinary.watched_life import WatchedLife, homelab_of
from scenarios.homelabs.seeds import chosen_seeds


@pytest.mark.simulated
@pytest.mark.parametrize("seed", chosen_seeds("1,2,6"))
async def test_a_life_ends_the_same_with_and_without_provd(tmp_path, seed):
    life = OrdinaryLife(seed)
    async with build(tmp_path, homelab_of(life)) as site:
        with site.world.reading():
            await WatchedLife(site, life, seed).run()
        found = differences(life.state, site.world.cluster.read())
        assert not found, "\n".join(["the lives end differently", *found])
        assert "Traceback" not in site.world.log.read_text()
