"""The options of a replacement."""

from attrs import frozen

from provd.domain.recovery.replace import Replacement
from provd.provisioning.rebuild.options import RebuildOptions


@frozen(kw_only=True)
class ReplaceOptions(RebuildOptions):
    replacement: Replacement

    @property
    def starts_servers(self) -> bool:
        """Whether the replacement has to start infrastructure guests that died with the node."""
        return bool(self.replacement.infrastructure_guests)

    @property
    def is_last_node(self) -> bool:
        return self.replacement.revival is not None
