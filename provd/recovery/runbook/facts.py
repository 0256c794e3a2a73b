"""What a recovery sheet is made from. All of it is stored, so it needs no running node."""

from collections.abc import Mapping, Sequence
from datetime import datetime

from attrs import frozen

from provd.domain.guests.infrastructure_guests import Server
from provd.domain.recovery.forecast.result import NodeForecast, Severity
from provd.provisioning.manual_install.sheet.sheet import SheetFacts
from provd.store.admin.self_backup import Place


@frozen
class NodeFacts:
    forecast: NodeForecast
    installer: SheetFacts
    reached_at: str = ""
    """provd knows this address also without saved settings."""

    @property
    def name(self) -> str:
        """As commands take it."""
        return self.forecast.node.lower()

    @property
    def ip(self) -> str:
        return str(self.installer.address.cidr.ip) if self.installer.address else self.reached_at or "ADDRESS"

    def stops(self, name: str) -> bool:
        """Whether its death is known to have the effect with that name."""
        return bool(self.severities(name) - {Severity.UNKNOWN})

    def severities(self, name: str) -> set[Severity]:
        effects = (it for one in self.forecast.scenarios for it in (*one.stops, *one.obstacles))
        return {one.severity for one in effects if one.name == name}


@frozen(kw_only=True)
class ClusterFacts:
    at: datetime
    name: str
    dashboard: str
    ssh_port: int
    nodes: Sequence[NodeFacts]
    size: int
    """The number of its nodes, including those that are no hosts."""
    servers: Sequence[Server]
    """In the order in which they start."""
    homes: Mapping[int, str]
    """The node of each guest."""
    copies: Sequence[Place]
    """Those that have a verified copy of provd."""
