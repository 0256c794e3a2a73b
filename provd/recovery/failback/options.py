"""The options of a failback."""

from attrs import Factory, frozen

from provd.domain.operations import OperationOptions
from provd.domain.recovery.failback import ReturnOrders


@frozen(kw_only=True)
class FailbackOptions(OperationOptions):
    orders: ReturnOrders = Factory(ReturnOrders)
