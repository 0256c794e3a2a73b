"""The facts from which a recovery sheet is made. All of them are stored, so no node has to run."""

from collections.abc import Mapping, Sequence
from datetime import datetime

from attrs import frozen

from provd.domain.guests.infrastructure_guests import GuestRole
from provd.domain.recovery.forecast.result import NodeForecast, Severity
from provd.provisioning.manual_install.sheet.sheet import SheetFacts
from provd.store.admin.self_backup import Place


@frozen
class RunbookNode:
    """One node's recovery forecast, and the values needed to install it again."""

    forecast: NodeForecast
    installer: SheetFacts
    reached_at: str = ""
    """The address at which provd reaches the node. It is known even without a configuration backup."""

    @property
    def name(self) -> str:
        """Return the node's name in lower case, as commands take it."""
        return self.forecast.node.lower()

    @property
    def ip(self) -> str:
        """Return the node's saved IP address, else the one where provd reaches it, else "ADDRESS"."""
        return str(self.installer.address.cidr.ip) if self.installer.address else self.reached_at or "ADDRESS"

    def stops(self, name: str) -> bool:
        """Whether the forecast is sure that the node's death has the effect with this name."""
        return bool(self.severities(name) - {Severity.UNKNOWN})

    def severities(self, name: str) -> set[Severity]:
        """Return the severities of the named side effect or obstacle in the node's failure scenarios."""
        effects = (
            effect
            for scenario in self.forecast.scenarios
            for effect in (*scenario.stops, *scenario.obstacles)
        )
        return {effect.severity for effect in effects if effect.name == name}


@frozen(kw_only=True)
class ClusterFacts:
    """Everything that the recovery sheet says about a cluster."""

    at: datetime
    name: str
    dashboard: str
    ssh_port: int
    nodes: Sequence[RunbookNode]
    size: int
    """The number of nodes in the cluster, including those that are not registered as hosts."""
    infrastructure_guests: Sequence[GuestRole]
    """The infrastructure guests, in the order in which they start."""
    homes: Mapping[int, str]
    """The node of each guest."""
    copies: Sequence[Place]
    """The places that hold a verified backup of provd."""
