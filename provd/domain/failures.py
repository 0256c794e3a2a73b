"""Values that stand for a result that provd could not get. Checks report them, so they are not raised."""

from attrs import frozen


@frozen
class NoAnswer:
    """The result of a query that has failed, with the reason."""

    reason: str

    def __str__(self) -> str:
        return self.reason


@frozen
class NoPlan:
    """The reason why provd cannot plan something, such as an installation."""

    reason: str

    def __str__(self) -> str:
        return self.reason
