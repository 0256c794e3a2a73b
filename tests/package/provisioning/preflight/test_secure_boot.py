"""Whether Secure Boot lets a machine start provd's boot loader."""

import pytest
from attrs import evolve

from package.provisioning.preflight.read_nodes import read
from package.provisioning.preflight.rebuild_facts import BLOCKED, GOOD, NO_KEY, OK, UNKNOWN, WARNING, found
from provd.provisioning.preflight.secure_boot_facts import SecureBootFacts
from provd.proxmox.read.node.firmware import FirmwareState

NEW = evolve(GOOD, survey=None)
ON = FirmwareState.SECURE_BOOT


@pytest.mark.parametrize(
    ("facts", "known", "result", "words"),
    [
        (GOOD, {"firmware": ON}, BLOCKED, "provd host move"),
        (GOOD, {"firmware": ON, "problem": ""}, OK, "signed"),
        (GOOD, {"firmware": ON, "problem": "", "unsigned_option": "ipxe.efi"}, BLOCKED, "remove that option"),
        (GOOD, {"firmware": FirmwareState.UEFI}, None, ""),
        (GOOD, {"firmware": FirmwareState.BIOS}, None, ""),
        (GOOD, {"problem": ""}, None, ""),
        (GOOD, {"was_on": False}, UNKNOWN, "override"),
        (NO_KEY, {}, WARNING, "GRUB 2.06"),
        (NO_KEY, {"was_on": True}, UNKNOWN, "override"),
        (NEW, {}, WARNING, "Disable Secure Boot"),
        (NEW, {"was_on": True}, WARNING, "GRUB 2.06"),
        (NEW, {"was_on": False}, OK, "must be off"),
        (evolve(NEW, hardware=evolve(GOOD.hardware, bios=True)), {}, None, ""),
    ],
)
def test_the_check(facts, known, result, words):
    secure_boot = SecureBootFacts(**{"problem": "the image has GRUB 2.06", **known})
    check = found(read(facts, secure_boot=secure_boot), "secure boot")
    assert (check and check.result) == result
    assert check is None or words in f"{check.message} {check.advice}"
