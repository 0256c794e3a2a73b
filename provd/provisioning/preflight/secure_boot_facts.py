"""Reads whether a host has Secure Boot on, and whether provd has a signed boot loader for it."""

from attrs import evolve, frozen

from provd.baremetal.pxe.boot_servers import NetworkBoot
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.domain.baremetal.boot_loaders import SHIM
from provd.domain.hosts import Host
from provd.proxmox.read.node.firmware import FirmwareState


@frozen(kw_only=True)
class SecureBootFacts:
    firmware: FirmwareState | None = None
    """How the running node has booted. None if provd could not read that."""
    was_on: bool | None = None
    """Whether Secure Boot was on when provd last saw it. None: unknown."""
    problem: str = ""
    """Why provd has no signed loader."""
    unsigned_option: str = ""
    """The host's option `loader`, if Secure Boot refuses that file."""


@frozen(eq=False)
class SecureBootReader:
    boot: NetworkBoot
    records: LoaderRecords

    def read(self, host: Host, firmware: FirmwareState | None = None) -> SecureBootFacts:
        """Return the facts for a host. The `firmware` of its running node also decides its next loader."""
        if firmware is not None:
            self.records.set_secure_boot(host, firmware is FirmwareState.SECURE_BOOT)
        facts = SecureBootFacts(firmware=firmware, was_on=self.records.of(host).secure_boot)
        option = None if host.options.loader == SHIM else host.options.loader
        if self.boot.loaders.has_signed_ipxe(option):
            return facts
        return evolve(facts, problem=self.boot.shim_problem, unsigned_option=option or "")
