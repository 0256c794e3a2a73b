"""How the last boot of the live system has gone on a machine."""

from attrs import frozen

from provd.domain.hosts import OperationId


@frozen(kw_only=True)
class LiveAttempt:
    """A boot of the live system. It is stored as JSON, so a new field needs a default."""

    operation_id: OperationId
    image: str
    """The SHA-256 of the ISO whose kernel and drivers it has."""
    is_stuck: bool = True
    """Whether nothing has followed its last download. A machine that hangs reports nothing."""
    skipped_in: OperationId | None = None
    """The last operation in which the boot loader has started the installer since."""
