"""The options of a test installation."""

from attrs import frozen

from provd.domain.operations import OperationOptions
from provd.domain.provisioning.selftest import SelftestOrder


@frozen(kw_only=True)
class SelftestOptions(OperationOptions):
    order: SelftestOrder
