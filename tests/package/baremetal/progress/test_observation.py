"""What provd has seen of a boot, if the log omits a step."""

from datetime import timedelta

from package.baremetal.progress.test_diagnosis import observed
from package.web.page_lab import active, host_in
from provd.baremetal.progress.observation import observe
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.machine_contacts import BootContact, Hop, TimedContact
from provd.domain.lifecycle import Boots, State
from provd.store.database import now


async def test_a_script_that_the_log_omits_is_the_same_as_the_last(parts):
    host = await host_in(parts, State.PXE_READY)
    [operation] = active(parts)
    message = f"10.0.0.5 fetched its boot script: {Boots.LOCAL_DISK}"
    await parts.app_state.note(NewActivity(event=Event.HOST_SCRIPT_FETCHED, message=message, host_id=host.id))
    contact = BootContact(mac=host.mac, hop=Hop.SCRIPT, message="fetched its boot script")
    again = TimedContact(contact=contact, at=now() + timedelta(seconds=30))
    assert observe(parts.store, host, operation, observed().offer, again).was_sent_to_disk
