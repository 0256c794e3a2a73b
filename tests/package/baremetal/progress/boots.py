"""What provd has seen of a machine, for tests of the diagnosis."""

from attrs import evolve, fields_dict

from provd.baremetal.progress.diagnosis import BootFacts, Observed
from provd.domain.baremetal.machine_contacts import FIRST_HOPS, Hop
from provd.domain.hosts import Mac, OperationId
from provd.domain.lifecycle import State

OFFER = BootFacts(
    hostname="pve3",
    server_type="nuc",
    mac=Mac("52:54:00:12:34:56"),
    public_url="http://provisioning.example.org:8080",
    installer_url="http://provisioning.example.org:8081/images/pve-9.2-1",
    memory_mib=32_000,
)


def observed(reached=None, **facts):
    """The keywords are fields of `Observed` or of its offer. The default state is that after `reached`."""
    offered = {name: facts.pop(name) for name in list(facts) if name in fields_dict(BootFacts)}
    has_script = reached is not None and reached not in FIRST_HOPS - {Hop.SCRIPT}
    facts.setdefault("state", State.PXE_BOOTED if has_script else State.PXE_READY)
    return Observed(offer=evolve(OFFER, **offered), operation_id=OperationId(7), reached=reached, **facts)
