"""A Debian container with an owner's changes, ready for an update."""

import pytest

from components.nodes.change import HELPERS
from components.nodes.node import new_node
from components.nodes.software import NO_SUBSCRIPTION


@pytest.fixture
def node():
    with new_node() as node:
        yield node


def customize(node, *scripts):
    for script in (NO_SUBSCRIPTION.script, *scripts):
        node.sh(f"{HELPERS}n=0\n{script}")
