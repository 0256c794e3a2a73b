"""Asks whether the old system of an offline member is really off. Offline is not dead."""

from contextlib import suppress

import trio
from attrs import frozen

from provd.cluster.status.member_machines import MemberMachines
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.recognition import MemberMachine
from provd.domain.hosts import Host
from provd.domain.machines.power import PowerFailed, PowerState
from provd.netboot.power.control import PowerControl
from provd.preflight.collect import POWER_SECONDS


@frozen(kw_only=True)
class SignsOfLife:
    answers: bool = False
    """Its API answers with the member's certificate."""
    power: PowerState = PowerState.UNKNOWN
    driver: str = ""
    """The name of the power driver that says so."""


@frozen(eq=False)
class OldMachines:
    members: MemberMachines
    power: PowerControl

    async def look(self, host: Host) -> SignsOfLife:
        answers = await self.members.is_running(MemberMachine(name=host.hostname))
        for driver in self.power.drivers(host):
            with trio.move_on_after(POWER_SECONDS), suppress(PowerFailed):
                if (
                    driver.reports_state
                    and (state := await self.power.state(host, driver)) != PowerState.UNKNOWN
                ):
                    return SignsOfLife(answers=answers, power=state, driver=driver.name)
        return SignsOfLife(answers=answers)


def votes_to_lower(cluster: Cluster, node: str) -> int:
    """The expected votes with which the others have quorum again, if only this member is missing. Else 0."""
    rest = cluster.without_node(node)
    is_only_one = cluster.node(node) is not None and not rest.offline and not cluster.qdevice_votes
    return rest.votes_without() if is_only_one and not cluster.quorate else 0
