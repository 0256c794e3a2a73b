"""The installer gets the kernel arguments and the network card that the machine's old system has."""

import pytest
from attrs import evolve

from package.provisioning.preflight.network_files import SAN, THIRD
from package.provisioning.preflight.networks import PLAIN, facts_of, system
from package.provisioning.preflight.rebuild_facts import GOOD, MAC, STATIC, WARNING, host, with_facts
from provd.domain.hosts import NO_NEEDS, MachineNeeds
from provd.domain.provisioning.kernel_workarounds import for_installer, merged
from provd.domain.provisioning.profile import EarlierProfiles, Profile
from provd.domain.provisioning.restore import Restore
from provd.host_os.kernel_arguments import PROFILE_FILE
from provd.host_os.restore.network import with_nics
from provd.host_os.restore.nics import PhysicalNic
from provd.provisioning.preflight.checks.installer.installation import (
    boot_entry,
    boot_evidence,
    kernel_arguments,
)
from provd.provisioning.preflight.checks.networking.network import kept_address, nic
from provd.provisioning.preflight.install_facts import InstallFacts

CARDS = [
    PhysicalNic(name=name, mac=mac, new_name=name)
    for name, mac in (("lan", MAC), ("san", SAN), ("wan", THIRD))
]
ON_SAN = "vmbr0: @, bridge-ports san"


def booted_with(arguments, **more):
    return facts_of(system(files={"provd/cmdline": f"root=/dev/sda3 ro {arguments}"}), **more)


def test_workarounds_are_passed_in_their_order():
    line = "nomodeset pci=nommconf intel_iommu=off nvme-core.default_ps_max_latency_us=0 libata.force=noncq"
    assert for_installer(line.split()) == tuple(line.split())


@pytest.mark.parametrize(
    "argument",
    [
        "vfio-pci.ids=10de:2684",
        "pci-stub.ids=8086:15f3",
        "modprobe.blacklist=ahci",
        "hugepages=64",
        "video=efifb:off",
        "console=ttyS0",
        "net.ifnames=0",
        "init=/bin/sh",
        "libata.force=2:disable",
        "usb-storage.quirks=152d:0578:i",
        "pci=${mac}",
        "pci=a;reboot",
        "pci=a\nboot",
        "pci=a||b",
    ],
)
def test_what_takes_a_device_away_or_is_no_plain_text_stays_out(argument):
    assert for_installer([argument]) == ()


def test_the_server_type_replaces_an_argument_of_the_same_name():
    assert merged(["nomodeset", "pcie_aspm=off"], ["pcie-aspm=force"]) == ("nomodeset", "pcie-aspm=force")


@pytest.mark.parametrize("runs", [True, False])
@pytest.mark.parametrize("restore", Restore)
def test_the_plan_says_which_arguments_are_passed(runs, restore):
    facts = booted_with("nomodeset vfio-pci.ids=10de:2684", runs=runs, restore=restore)
    check = kernel_arguments(facts)
    assert facts.needs.kernel_arguments == ("nomodeset",)
    assert check.is_note is True
    assert "nomodeset" in check.message
    assert "vfio" in check.evidence


def test_a_workaround_with_quotes_is_a_warning():
    check = kernel_arguments(booted_with('acpi_osi="Windows 2015"'))
    assert check.result == WARNING
    assert "cannot pass acpi_osi" in check.message


def test_rebuilds_do_not_multiply_a_workaround():
    plan = booted_with("nomodeset hugepages=4 nomodeset hugepages=4").restoration.plan
    assert list(plan.kernel_arguments) == ["hugepages=4", "nomodeset", "hugepages=4"]


def test_another_machine_gets_nothing_of_the_old_one():
    facts = booted_with("nomodeset")
    assert (
        with_facts(facts, is_other_machine=True).needs
        == evolve(facts, host=host(mac=THIRD)).needs
        == NO_NEEDS
    )


def test_stored_needs_count_only_without_an_old_system():
    known = host(needs=MachineNeeds(kernel_arguments=("nomodeset",)))
    assert evolve(GOOD, host=known).needs == known.needs
    assert evolve(booted_with(""), host=known).needs == NO_NEEDS


@pytest.mark.parametrize(
    ("short", "mac"),
    [
        (PLAIN, MAC),
        (ON_SAN, SAN),
        (f"{ON_SAN}; lan: address 10.9.0.3/24", SAN),
        ("bond0: @, bond-slaves san lan, bond-mode active-backup", MAC),
    ],
)
def test_the_address_stays_on_its_card(short, mac):
    assert facts_of(system(short)).management_mac == mac


def test_a_former_lease_on_another_card_becomes_a_static_address():
    facts = evolve(facts_of(system(ON_SAN), None), install_facts=InstallFacts(cards=CARDS, address=STATIC))
    assert facts.host.ip == STATIC.cidr.ip
    assert kept_address(facts) == STATIC
    assert str(SAN) in nic(facts).message


@pytest.mark.parametrize(
    ("entries", "booted", "advised"),
    [((), (), []), ((SAN, THIRD), (), [SAN, THIRD]), ((SAN, THIRD), (THIRD,), [THIRD]), ((), (SAN,), [SAN])],
)
def test_a_card_that_has_booted_is_advised_before_those_with_an_entry(entries, booted, advised):
    node = InstallFacts(cards=CARDS, lacks_boot_entry=True, other_boot_entries=frozenset(entries))
    check = boot_entry(with_facts(GOOD, install_facts=node, booted_nics=frozenset(booted)))
    assert [card.mac for card in CARDS if f"--mac {card.mac}`" in check.advice] == advised


@pytest.mark.parametrize("node", [InstallFacts(lacks_boot_entry=True), InstallFacts(unread="timeout")])
def test_a_doubt_about_uefi_entries_needs_no_consent(node):
    facts = evolve(GOOD, install_facts=node)
    assert boot_entry(facts).result == WARNING
    assert boot_evidence(facts) is None
    assert "`provd host rebuild pve3 --rehearse`" in boot_entry(facts).advice
    assert boot_entry(with_facts(facts, has_network_booted=True)) is None


@pytest.mark.parametrize("hardware", [None, GOOD.hardware])
def test_the_plan_says_that_management_nic_is_optional(hardware):
    facts = evolve(GOOD, hardware=hardware, plan=evolve(GOOD.plan, management_nic="eno9"))
    assert "optional" in nic(facts).advice


def test_an_argument_that_has_never_booted_is_not_passed():
    facts = facts_of(system(files={"provd/cmdline": "nomodeset", "etc/kernel/cmdline": "acpi=off"}))
    assert facts.needs.kernel_arguments == ("nomodeset",)
    assert "special characters" not in kernel_arguments(facts).message


def test_an_argument_that_the_profile_has_dropped_is_not_passed():
    known = {
        "profile": Profile(kernel_arguments=("acpi=off",)),
        "earlier_profiles": EarlierProfiles(kernel_arguments=frozenset({"noapic"})),
    }
    files = {"provd/cmdline": "nomodeset noapic", PROFILE_FILE: 'GRUB_CMDLINE_LINUX_DEFAULT="$X noapic"'}
    running = evolve(facts_of(system(files=files)), **known)
    stored = evolve(GOOD, **known, host=host(needs=booted_with("nomodeset noapic").needs))
    assert running.needs.kernel_arguments == stored.needs.kernel_arguments == ("nomodeset",)
    assert "profile leaves out noapic" in kernel_arguments(running).message


def test_a_second_attempt_on_another_machine_gets_nothing_of_the_old_one():
    mapped = with_nics(system(files={"provd/cmdline": "nomodeset"}), {"lan": str(THIRD)})
    assert evolve(facts_of(mapped, runs=False), host=host(mac=THIRD)).needs == NO_NEEDS


def test_a_card_that_has_booted_is_named_although_the_registered_one_has_an_entry():
    facts = evolve(GOOD, install_facts=InstallFacts(cards=CARDS))
    check = boot_entry(with_facts(facts, booted_nics=frozenset({SAN})))
    assert f"--mac {SAN}`" in check.advice
    assert "no UEFI entry" not in check.message
    assert boot_entry(facts) is None
