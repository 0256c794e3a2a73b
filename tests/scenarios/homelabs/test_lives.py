"""Drawn homelabs keep the invariants, whatever follows a failure. PROVD_HOMELABS=7,20-30 runs others."""

import pytest

from scenarios.homelabs.builder import build
from scenarios.homelabs.generator import draw_for_life
from scenarios.homelabs.life import Life
from scenarios.homelabs.seeds import chosen_seeds


@pytest.mark.simulated
@pytest.mark.parametrize("seed", chosen_seeds("1-4,1101"))
async def test_the_invariants_hold(tmp_path, seed):
    print(home := draw_for_life(seed))
    async with build(tmp_path, home) as site:
        with site.world.reading():
            await Life(site, seed).run()
