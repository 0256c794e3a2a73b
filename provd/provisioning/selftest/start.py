"""Starts a test installation."""

from attrs import frozen

from provd.domain.hosts import TEST_MACHINE, Host
from provd.domain.operations import Kind, Operation
from provd.operations.runner import Operations
from provd.provisioning.preflight.run import BlockedByChecks
from provd.provisioning.selftest.checks import SelftestChecks, SelftestRequest
from provd.provisioning.selftest.options import SelftestOptions
from provd.store import hosts
from provd.store.host_changes import Change


@frozen(eq=False)
class SelftestStarter:
    checks: SelftestChecks
    operations: Operations

    async def start(self, request: SelftestRequest, by: str) -> Operation:
        """Check the request, register a temporary host for the virtual machine, and start the test on it.

        Raises `BlockedByChecks`, and `Refused` for a wrong request.
        """
        checked = await self.checks.check(request)
        if (order := checked.order) is None:
            blockers = [check for check in checked.checks if check.blocks]
            reasons = " ".join(check.message for check in blockers)
            raise BlockedByChecks(f"the test installation cannot start. {reasons}", blockers)

        def register(change: Change) -> Host:
            vm = order.test.vm
            return hosts.register(change.db, vm.name, vm.mac, TEST_MACHINE, order.options, change.at)

        return await self.operations.start_on(register, Kind.SELFTEST, by, SelftestOptions(order=order))
