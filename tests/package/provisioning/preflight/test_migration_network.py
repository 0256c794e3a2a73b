"""The check that a new system has an address in the networks for migration and replication."""

from ipaddress import ip_network

import pytest
from attrs import evolve

from package.provisioning.preflight.networks import PLAIN, facts_of, system
from package.provisioning.preflight.rebuild_facts import GOOD, STATIC, found, options
from provd.domain.checks import Result
from provd.domain.cluster.traffic_networks import TrafficNetwork
from provd.domain.failures import NoAnswer
from provd.domain.provisioning.restore import Restore
from provd.provisioning.preflight.checks.networking.traffic import MIGRATION_NETWORK, asks_for_network

NETWORK = "10.0.21.0/24"
WITH_ADDRESS = f"{PLAIN}; vmbr0.21: address 10.0.21.13/24"


def check(facts, network=NETWORK, purpose="migration"):
    networks = network if isinstance(network, NoAnswer) else [TrafficNetwork(purpose, ip_network(network))]
    return found(evolve(facts, new_node=evolve(facts.new_node, networks=networks)), MIGRATION_NETWORK)


@pytest.mark.parametrize("restore", [Restore.ESSENTIALS, Restore.EVERYTHING])
def test_a_restored_network_needs_no_override(restore):
    assert check(facts_of(system(WITH_ADDRESS), restore=restore)).result is Result.OK
    assert check(facts_of(system(), restore=restore)) is None


def test_a_running_node_does_not_lose_its_address_unasked():
    refusal = check(facts_of(system(WITH_ADDRESS), restore=Restore.CLEAN))
    assert (refusal.result, refusal.final) == (Result.BLOCKED, False)
    assert "--restore essentials" in refusal.advice


@pytest.mark.parametrize(("purpose", "loss"), [("migration", "migrate"), ("replication", "be replicated")])
def test_a_system_without_an_address_is_named(purpose, loss):
    warning = check(options(address=STATIC), purpose=purpose)
    assert (warning.result, asks_for_network(warning)) == (Result.WARNING, True)
    assert (
        f"no address in the cluster's {purpose} network {NETWORK}, so no guest can {loss}" in warning.message
    )


def test_the_management_network_can_be_that_for_migrations():
    assert check(options(address=STATIC), str(STATIC.cidr.network)).result is Result.OK


def test_an_unknown_lease_counts_only_in_the_network_of_the_nodes():
    facts = evolve(GOOD, host=evolve(GOOD.host, ip=None))
    assert check(facts, f"{GOOD.rest.nodes[0].address}/32") is None
    assert check(facts).result is Result.WARNING


def test_two_addresses_are_one_too_many():
    facts = facts_of(system(f"{WITH_ADDRESS}; vmbr0.22: address 10.0.22.13/24"))
    assert "several addresses (10.0.21.13, 10.0.22.13)" in check(facts, "10.0.16.0/20").message


def test_options_that_cannot_be_read_are_no_success():
    warning = check(GOOD, NoAnswer("403"))
    assert (warning.result, asks_for_network(warning)) == (Result.WARNING, False)
