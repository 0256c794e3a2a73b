"""After a replacement by another machine, provd does not switch the old one on."""

from functools import partial
from unittest.mock import Mock

import pytest
from attrs import evolve

from package.operations.step_lab import context_on
from provd.domain.baremetal.identity import HostIdentity
from provd.domain.baremetal.power import Ipmi, WakeOnLan
from provd.domain.hosts import Mac
from provd.host_os.profile.apply import HostProfiles
from provd.recovery.replace import steps
from provd.store import hosts

BMC = Ipmi(address="192.0.2.9", username="admin")


@pytest.mark.parametrize("drivers", [(BMC,), (WakeOnLan(), BMC)])
async def test_the_new_machine_has_only_wake_on_lan(parts, drivers):
    context = await context_on(parts, None)
    context.services[HostProfiles] = Mock()
    options = evolve(context.host.options, power=drivers)
    await context.store.write(lambda db: hosts.set_options(db, context.host_id, options))
    machine = steps.NewMachine(mac=Mac("02:00:00:00:09:09"), identity=HostIdentity(), cards=())
    await context.app_state.change(partial(steps._change_machine, context, machine=machine))
    assert context.host.options.power == (WakeOnLan(),)
