"""The bar of the demo follows the state, in whatever order a visitor has reached it."""

import pytest

from deploy.lab.demo.steps import Facts, Operation, next_step
from provd.domain.operations import kind_words

DEAD = {"is_dead": True, "is_missed": True, "is_cluster_whole": False}


def after(*kinds, outcome="done", on="pve3"):
    return {
        "operations": tuple(
            Operation(id=7, kind=kind, noun=kind_words(kind), hostname=on, outcome=outcome, host_id=6)
            for kind in kinds
        )
    }


@pytest.mark.parametrize(
    ("facts", "href", "wish"),
    [
        ({}, "/recovery", "die"),
        ({"has_discovered": True}, "/add", "die"),
        ({"has_discovered": True, "has_forecast": False}, "/add", ""),
        (after("rebuild", on="nuc2") | {"has_discovered": True}, "/recovery", "die"),
        (after("rebuild", "update"), "/recovery", "die"),
        (after("update", outcome=None, on="pve1"), "/ops/7", ""),
        ({"rollout": "update"}, "/updates", ""),
        ({"is_cluster_whole": False}, "/", ""),
        (DEAD | {"page": ""}, "", ""),
        ({"is_dead": True}, "", ""),
        (DEAD | after("replacement", "guests") | {"down": ("wiki",)}, "/hosts/3", ""),
        (DEAD | after("rebuild", outcome=None, on="nuc1") | {"down": ("wiki",)}, "/hosts/3", ""),
        (DEAD | after("replacement", outcome=None), "/ops/7", ""),
        (DEAD | after("replacement", outcome="cancelled"), "/hosts/3#replace", ""),
        (after("replacement", outcome="cancelled") | {"is_cluster_whole": False}, "/ops/7", ""),
        ({"awaits_guests": True, "gone": ("test",)}, "/hosts/3#return", ""),
        ({"down": ("photos",), "gone": ("test",)}, "/hosts/3#guest-tasks", ""),
        ({"gone": ("test",)}, "", "set-up"),
        (after("replacement") | {"has_updates": True}, "/updates", "die"),
        (after("replacement"), "/hosts/3#rebuild", "die"),
        (after("replacement", "rebuild") | {"has_discovered": True}, "/add", "die"),
        (after("inspection", outcome=None, on="nuc2"), "/hosts/6/add", ""),
        (after("inspection", on="nuc2"), "/hosts/6/add", "die"),
    ],
)
def test_the_next_step(facts, href, wish):
    step = next_step(Facts(**{"page": "/hosts/3"} | facts))
    assert step.href == href
    assert step.wish == wish
