"""The return of a cluster of which no node is left."""

from typing import Annotated

from attrs import frozen
from cattrs import override


@frozen(kw_only=True)
class Revival:
    """No node is left, so a host comes back as the only one of its cluster."""

    cluster: str
    """Its name. Empty: the node comes back standalone."""
    config_backup_id: Annotated[int, override(rename="snapshot_id")]
    """The configuration backup with the newest /etc/pve. It can be of another host."""
    others: dict[str, str]
    """The addresses of the other nodes, by name. None of them may answer."""
