"""The addition of a system that the owner has installed, as a new node."""

from attrs import evolve

from provd.cluster.guests import autostart
from provd.cluster.last_node.steps import while_old_system_is_off
from provd.domain.lifecycle import State
from provd.operations.definition import Phase
from provd.provisioning.manual_install.adapt_steps import ADAPT
from provd.provisioning.manual_install.steps import TAKE_OVER
from provd.provisioning.rebuild import sequence
from provd.provisioning.rebuild.operation import REBUILD
from provd.provisioning.rebuild.options import is_manual_install
from provd.provisioning.rebuild.sequence import in_state
from provd.provisioning.rebuild.steps import join, offline_install, set_up, start_infrastructure

TAKE_OVER_PHASE = Phase(TAKE_OVER.name, TAKE_OVER.title, [TAKE_OVER])
ADAPT_SYSTEM = tuple(while_old_system_is_off(step).only_if(is_manual_install) for step in ADAPT)

ADD = evolve(
    REBUILD,
    phases=[
        TAKE_OVER_PHASE,
        in_state(
            State.FIRST_BOOT,
            *ADAPT_SYSTEM,
            set_up.LOG_IN,
            offline_install.CHECK_INTERNET,
            join.CONFIRM,
            start_infrastructure.POSTPONE,
            *sequence.BEFORE_JOIN,
        ),
        in_state(
            State.JOINING,
            join.JOIN,
            *sequence.AFTER_JOIN,
            autostart.START_GUESTS,
            *sequence.RETURN_TO_SERVICE,
            sequence.RESTORE_LOST_GUESTS,
            *sequence.LATE_DOWNLOADS,
            offline_install.AWAIT,
        ),
        sequence.READY,
    ],
)
