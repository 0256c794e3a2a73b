"""Reports about nodes, for the rules that make concerns of them."""

from datetime import UTC, datetime

from provd.domain.health import Contact, NodeState, Reading, health_of
from provd.monitoring.health.nodes import NodeReport

AT = datetime(2026, 5, 1, tzinfo=UTC)


def report(name, updates=None, **seen):
    reading = Reading(**{"contact": Contact.ONLINE, "pools_at": AT, **seen})
    health = health_of(NodeState(name=name, reading=reading))
    return NodeReport(name=name, host=None, reading=reading, health=health, updates=updates)
