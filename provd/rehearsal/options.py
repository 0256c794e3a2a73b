"""The options of a rehearsal."""

from attrs import frozen

from provd.domain.baremetal.rehearsal import Rehearsal
from provd.domain.hosts import MachineNeeds
from provd.updates.options import UpdateOptions


@frozen(kw_only=True)
class RehearsalOptions(UpdateOptions):
    rehearsal: Rehearsal
    needs: MachineNeeds
