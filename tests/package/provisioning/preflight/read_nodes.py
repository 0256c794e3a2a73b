"""The facts of a rebuild after provd has read the node's NICs."""

from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, MAC, STATIC, host
from provd.host_os.restore.nics import PhysicalNic
from provd.provisioning.preflight.install_facts import InstallFacts

READ = InstallFacts(
    cards=[PhysicalNic(name="nic0", mac=MAC, new_name="enp2s0")],
    address=STATIC,
    management_ports=frozenset({"vmbr0", "enp2s0"}),
    download_error="",
)
BY_HAND = evolve(GOOD, host=host(ip=None), hardware=None)


def read(facts=BY_HAND, **changes):
    return evolve(facts, install_facts=evolve(READ, **changes))
