"""All expected errors, grouped by who can solve them.

A message is one sentence with the problem and, if there is one, the solution. It never contains a secret,
because it appears in logs and on pages. Any other exception is a bug.
"""

from collections.abc import Iterable, Sequence

from attrs import field, frozen

Problem = tuple[tuple[str | int, ...], str]
"""The path of a value in a document, and what is wrong with it."""


def _texts(texts: Iterable[str]) -> tuple[str, ...]:
    return tuple(texts)


@frozen
class Reason:
    """Why something failed: the cause, in complete sentences or as part of one, with evidence and advice."""

    cause: str = ""
    evidence: tuple[str, ...] = field(default=(), converter=_texts)
    """What provd saw last, and what was left unfinished."""
    advice: tuple[str, ...] = field(default=(), converter=_texts)
    """What to do, the most likely solution first."""

    def __add__(self, other: Reason) -> Reason:
        """Combine two reasons: join their causes with a semicolon, and concatenate evidence and advice."""
        cause = "; ".join(filter(None, [self.cause, other.cause]))
        return Reason(cause, self.evidence + other.evidence, self.advice + other.advice)

    def __str__(self) -> str:
        """Return the cause, the evidence and the advice as consecutive sentences."""
        text = self.cause
        for part in (*self.evidence, *self.advice):
            text = f"{text.removesuffix('.')}. {part}" if text else part
        return text


class ProvdError(Exception):
    """The base class of all expected errors. Never raised itself."""

    def __init__(self, cause: str = "", *, evidence: Iterable[str] = (), advice: Iterable[str] = ()) -> None:
        self.reason = Reason(cause, evidence, advice)
        super().__init__(str(self.reason))


class ConfigError(ProvdError):
    """The configuration is invalid. The daemon ends with exit code 2, and systemd does not restart it."""


class InUse(ProvdError):
    """Another program uses a port or directory. A later start may succeed."""


class StoreError(ProvdError):
    """The database or a value in it is unusable, for example from a newer version or another sealing key."""


class ContentDamaged(StoreError):
    """Saved files have the right sealing key, but a part of them is missing or has changed."""


class OtherSealingKey(StoreError):
    """Saved files were encrypted with another sealing key."""


class StoreUnavailable(StoreError):
    """The database is unavailable: locked, damaged, or the disk is full. Nothing has changed."""


class StoreDamaged(StoreUnavailable):
    """The database file is damaged or too new. A later start fails too, until the operator replaces it."""


# --- requests of the operator ---------------------------------------------------------------------


class Refused(ProvdError):
    """The command is not possible now. Nothing has changed."""


class NotFound(Refused):
    """The host, operation or token does not exist."""


class Conflict(Refused):
    """It already exists, or another operation uses it."""


class Superseded(Conflict):
    """Another provd has taken over, or a newer state exists. This one must change no machine."""


class Changed(Conflict):
    """What the request would overwrite has changed since its sender read it."""


class Duplicate(Conflict):
    """It already exists, with the same value in `field`."""

    def __init__(self, cause: str, field: str | None) -> None:
        super().__init__(cause)
        self.field = field


class NeedsAnswer(Conflict):
    """The same request can succeed with `field`, for which a dialog or command asks.

    `advice` says how to pass it. Whoever asks shows only `cause`.
    """

    def __init__(self, cause: str, field: str, advice: Iterable[str] = ()) -> None:
        super().__init__(cause, advice=advice)
        self.field = field


class Invalid(Refused):
    """A value in the request is invalid. `field` names it if possible.

    `errors` has the path and the reason of every invalid value in the body.
    """

    def __init__(
        self,
        message: str,
        field: str | None = None,
        errors: Sequence[tuple[Sequence[str | int], str]] = (),
    ) -> None:
        super().__init__(message)
        self.field = field
        self.errors = errors


class BadImage(Refused):
    """The file is not an ISO that provd can install, or not the expected one."""


# --- requests of machines -------------------------------------------------------------------------


class BadPeer(ProvdError):
    """An invalid request from a machine. Nothing has changed, and the response has no details."""


class BadDocument(BadPeer):
    """The body is malformed, too deeply nested, or has wrong types."""


class BadPacket(BadPeer):
    """The datagram is invalid for its port. It is ignored."""


class MachineRefused(BadPeer):
    """The machine is unknown, has a wrong token, or its host is in another state. All get the same
    response."""


# --- other systems --------------------------------------------------------------------------------


class OutsideFailed(ProvdError):
    """Another system failed. The operation fails with this message."""


class DeadlinePassed(OutsideFailed):
    """The next contact did not come before its deadline."""


class CannotInstall(OutsideFailed):
    """This machine cannot be installed with its configuration."""


class WipeFailed(OutsideFailed):
    """Not all disks were erased."""


class LiveTaskFailed(OutsideFailed):
    """A task of the live system found a problem, before it changed a disk."""


class SshFailed(OutsideFailed):
    """The host is unreachable over SSH, or a command failed there."""


class HostKeyMismatch(SshFailed):
    """The machine at this address has another host key than the installed host."""


class ClusterFailed(OutsideFailed):
    """A cluster node is unreachable, or rejected a request."""


class JoinFailed(ClusterFailed):
    """The host did not join the cluster."""


class ProfileFailed(OutsideFailed):
    """A step of a host's profile failed. The host works without it."""


class ScriptFailed(ProfileFailed):
    """The owner's script failed. Its `output` may have secrets, so it is no part of the message."""

    def __init__(self, message: str, output: str) -> None:
        super().__init__(message)
        self.output = output


class UpdateFailed(OutsideFailed):
    """The updates of a node were refused or not installed, or it could not reboot."""


class Incomplete(OutsideFailed):
    """A step failed and has logged why. The operation continues, and the step can be repeated later."""


class DownloadFailed(OutsideFailed):
    """A web server did not deliver an ISO or its checksum."""


class InventoryFailed(OutsideFailed):
    """The inventory request failed. provd retries it, and the operation does not fail."""


class RegistrationFailed(InventoryFailed):
    """A request to the inventory has failed. If `permanent` is true, repeating it does not help.

    `may_have_acted` is false only if the service has provably changed nothing. `status` is that of its reply.
    """

    def __init__(
        self, message: str, *, permanent: bool, may_have_acted: bool = False, status: int | None = None
    ) -> None:
        super().__init__(message)
        self.permanent = permanent
        self.may_have_acted = may_have_acted
        self.status = status


class NotificationFailed(OutsideFailed):
    """A notification was not delivered. provd retries it."""


def flatten_errors(group: BaseExceptionGroup[Exception]) -> list[Exception]:
    """Return all errors in nested exception groups, as raised by a nursery, in a flat list."""
    errors: list[Exception] = []
    for inner in group.exceptions:
        errors += flatten_errors(inner) if isinstance(inner, BaseExceptionGroup) else [inner]
    return errors
