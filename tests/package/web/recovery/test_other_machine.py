"""The choice of another machine in a replacement."""

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, OK, WARNING
from package.web.page_lab import register, sighted
from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.recognition import NodeMachine
from provd.domain.hosts import Mac
from provd.domain.provisioning.layout import Layout
from provd.provisioning.preflight.checks.installer.secure_boot import secure_boot
from provd.provisioning.preflight.install_facts import InstallFacts
from provd.recovery.replace.facts import OtherMachine, ReplaceRequest
from provd.store import hosts
from provd.store.cluster import node_machines
from provd.web.recovery.replace import _candidates

OTHER = Mac("02:00:00:00:00:99")


async def test_another_card_of_the_dead_node_is_offered_only_for_that_node(parts):
    dead = await register(parts, "pve1")
    neighbor = await register(parts, "pve2", 2)
    machine = Identity(links=(Link("lan", dead.mac), Link("san", OTHER)))
    await parts.store.write(lambda db: node_machines.put(db, NodeMachine(name="pve1", machine=machine)))
    await sighted(parts, OTHER, "192.0.2.7", "PXE")
    assert str(OTHER) in parts.store.read(lambda db: _candidates(db, dead))
    assert str(OTHER) not in parts.store.read(lambda db: _candidates(db, neighbor))
    assert parts.store.read(hosts.sightings) == []


@pytest.mark.parametrize(
    ("bios", "is_unused", "result"), [(True, False, WARNING), (False, False, WARNING), (True, True, OK)]
)
async def test_only_the_firmware_of_the_new_machine_counts(parts, bios, is_unused, result):
    dead = await register(parts, "pve3")
    spare = await register(parts, "spare", 2)
    for host in (dead, spare):
        parts.baremetal.loader_records.set_secure_boot(host, False)
    reader = parts.recovery.replace_starter.reader
    known = InstallFacts(secure_boot=reader.preflight.install_facts.secure_boot.read(dead))
    candidate = OtherMachine(mac=spare.mac, spare=spare) if is_unused else OtherMachine(mac=OTHER)
    request = ReplaceRequest(mac=candidate.mac)
    new = reader._new_host(evolve(dead, layout=Layout(bios=bios)), request, None)
    facts = reader._as_newcomer(evolve(GOOD, install_facts=known), new, candidate, request)
    assert secure_boot(facts).result is result
