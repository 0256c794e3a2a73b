"""The plan says whether the host will be registered in the inventory."""

from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD
from provd.config.inventory import Create, InfrastructureSection, Numeral
from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import Identity
from provd.provisioning.preflight.checks.joining.inventory import inventory
from provd.provisioning.preflight.run import JOINING, run_checks

OWN = InfrastructureSection(
    base_url="http://127.0.0.1:1", server_type_map={GOOD.host.server_type: Numeral("3")}
)
DESCRIBED = evolve(OWN, create=Create(path="/s/{serial}", body={"type": "{server_type_id}"}))


def check_of(section, **changes):
    checks = run_checks(evolve(GOOD, inventory=section, **changes)).checks
    return next((check for check in checks if check.name == "inventory"), None)


def test_says_nothing_without_an_inventory():
    assert check_of(InfrastructureSection()) is None


def test_warns_of_an_unmapped_type_also_in_a_manual_installation():
    for section in (OWN, DESCRIBED):
        check = check_of(section, host=evolve(GOOD.host, server_type="imported"))
        assert check.result == "warning"
        assert "its type imported is not mapped" in check.message
        assert "server_type_map" in check.advice
    assert inventory in JOINING


def test_shows_the_request_with_the_values_that_are_known():
    assert check_of(OWN).result == "ok"
    check = check_of(DESCRIBED, machine=None)
    assert check.is_note
    assert check.evidence == 'create: POST http://127.0.0.1:1/s/{serial} {"type": 3}'
    assert "/s/A%2F1234 " in check_of(DESCRIBED, machine=Identity(serials=("A/1234",))).evidence


def test_warns_of_a_missing_serial_number_that_a_path_needs():
    check = check_of(DESCRIBED, machine=Identity(links=(Link(name="eno1", mac=GOOD.host.mac),)))
    assert "it has no serial number" in check.message
