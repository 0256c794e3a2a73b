"""Checks the request for a rehearsal, and starts it."""

from collections.abc import Iterator
from typing import Annotated

from attrs import asdict, evolve, frozen

from provd.config.provisioning import Config
from provd.domain.baremetal.rehearsal import Rehearsal
from provd.domain.checks import Check, Result, impossible, ok, unknown, warning
from provd.domain.disks.names import parse_disk
from provd.domain.failures import NoAnswer
from provd.domain.guests.infrastructure_guests import NETWORK
from provd.domain.hosts import HostId
from provd.domain.operations import Kind, Operation
from provd.domain.text.wording import listed
from provd.domain.updates.packages import UpdatePreview
from provd.operations.runner import Operations
from provd.provisioning.preflight.checks.data import disks
from provd.provisioning.preflight.checks.installer import (
    boot_mode,
    image,
    installation,
    processor,
    secure_boot,
)
from provd.provisioning.preflight.checks.joining import membership
from provd.provisioning.preflight.checks.networking import network
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.preflight.slow_nodes import with_timeouts
from provd.rehearsal.options import RehearsalOptions
from provd.updates.checks import GuestConsent, NodeChecks
from provd.updates.options import UpdateOptions
from provd.updates.start import GuestRequest, options_of

_REQUIRED = (
    installation.not_busy,
    installation.protection,
    membership.machine,
    image.image,
    processor.processor,
    installation.network_boot,
    secure_boot.secure_boot,
    installation.plan,
    disks.original_disks,
)
_TRIED = (
    image.download,
    boot_mode.boot_mode,
    installation.memory_size,
    installation.kernel_arguments,
    installation.boot_entry,
    installation.boot_servers,
    network.nic,
)
"""The checks of a rebuild that only warn, because a rehearsal shows whether they are right."""


@frozen(kw_only=True)
class RehearsalRequest(GuestRequest):
    disks: tuple[Annotated[str, parse_disk], ...] = ()
    """Look for these disks instead of the configured ones."""
    trust_installer: bool = False
    """You confirm that the ISO at `proxmox.installer_url` only gets its answer file from this provd."""


@frozen(eq=False)
class RehearsalStarter:
    config: Config
    checks: NodeChecks
    operations: Operations

    async def check(
        self, host_id: HostId, request: RehearsalRequest
    ) -> tuple[PreflightReport, RehearsalOptions]:
        """Check whether the machine can boot the installer, and for a node whether it can reboot."""
        with self.checks.preflight.planning(host_id) as timeouts:
            report, options = await self._check(host_id, request)
        return evolve(report, checks=with_timeouts(report.checks, report.hostname, timeouts)), options

    async def _check(
        self, host_id: HostId, request: RehearsalRequest
    ) -> tuple[PreflightReport, RehearsalOptions]:
        facts = await self.checks.preflight.collect(host_id, None, drain=False, disks=request.disks)
        facts = evolve(facts, choices=evolve(facts.choices, is_rehearsal=True))
        checks = [
            *filter(None, (check(facts) for check in _REQUIRED)),
            *map(_as_warning, filter(None, (check(facts) for check in _TRIED))),
            _way_back(facts),
            *_of_machine(facts),
            *_of_foreign_iso(self.config.proxmox.installer_url, request),
        ]
        reboot = UpdateOptions()
        update_preview = UpdatePreview()
        if facts.cluster_node is not None and facts.guards.busy is None:
            choice = GuestConsent(
                restart_guests=request.restart_guests, shut_down_guests=request.shut_down_guests
            )
            node = await self.checks.restart(host_id, choice)
            reboot = options_of(node, drain=node.drains, restart=True)
            update_preview = node.report.update_preview
            checks += [*node.report.checks, *self._needed_guests(facts, update_preview)]
        report = PreflightReport(
            host_id=host_id,
            hostname=facts.name,
            at=facts.at,
            checks=tuple(evolve(check, final=check.blocks) for check in checks),
            participle="rehearsed",
            update_preview=update_preview,
            interrupted=(*update_preview.moved_with_restart, *update_preview.shut_down),
        )
        rehearsal = Rehearsal(
            mac=facts.host.mac,
            image="that of proxmox.installer_url",
            can_reboot=facts.installer.boot_mode.has_relay,
            disks=facts.disk_selection,
        )
        return report, RehearsalOptions(
            **asdict(reboot, recurse=False), rehearsal=rehearsal, needs=facts.needs
        )

    async def start(self, host_id: HostId, request: RehearsalRequest, by: str) -> Operation:
        """Run the checks, and start the rehearsal. Raises `BlockedByChecks`."""
        report, options = await self.check(host_id, request)
        report.raise_if_grown(request.shown_losses)
        report.raise_if_blocked()
        return await self.operations.start(host_id, Kind.REHEARSAL, by, options)

    def _needed_guests(self, facts: RebuildFacts, update_preview: UpdatePreview) -> Iterator[Check]:
        """Yield a check if the PXE boot needs a guest that is off meanwhile."""
        own = self.checks.pending.connection.own_guest.last
        if own is not None and any(guest.vmid == own.vmid for guest in update_preview.shut_down):
            message = f"provd runs in {own.label}, so it would be off while {facts.name} boots."
            yield impossible("boot server", message, advice="Move provd to another node or machine first.")
        servers = {server.vmid for server in facts.infrastructure_guests().all if server.role in NETWORK}
        if names := [guest.label for guest in update_preview.shut_down if guest.vmid in servers]:
            message = f"PXE boot needs a DHCP server, but provd shuts down {listed(names)}."
            yield warning("dhcp", message, advice="Go on only if another machine hands out addresses.")


def _as_warning(check: Check) -> Check:
    return evolve(check, result=Result.WARNING, final=False) if check.blocks else check


def _way_back(facts: RebuildFacts) -> Check:
    if facts.installer.boot_mode.has_relay:
        return ok(
            "way back", f"provd reboots {facts.name} from the installer. If its boot hangs, you reset it."
        )
    return warning(
        "way back",
        f"provd cannot reboot {facts.name} from the installer, because it has no program of its own there.",
        advice="Be ready to press its reset button.",
    )


def _of_machine(facts: RebuildFacts) -> Iterator[Check]:
    if isinstance(facts.survey, NoAnswer):
        advice = "Run `provd cluster check`. A rehearsal needs the access of `provd cluster connect`."
        yield unknown(
            "cluster", f"provd could not read whether {facts.name} is a node.", facts.survey.reason, advice
        )
    elif facts.cluster_node is None and facts.host.ip is not None:
        message = f"{facts.name} is no node, so provd neither stops its guests nor sees its system come back."
        yield warning("restart", message, advice="Reboot it yourself, and choose PXE boot.")


def _of_foreign_iso(installer_url: str | None, request: RehearsalRequest) -> Iterator[Check]:
    if installer_url and not request.trust_installer:
        yield impossible(
            "installer",
            f"provd has not prepared the ISO at {installer_url}. If that has its own answer file, or asks "
            "another server, it erases the machine.",
            advice="Import the ISO, and remove `proxmox.installer_url`. Or confirm that it only asks this "
            'provd: with `--force`, or with `"trust_installer": true` in the API.',
        )
