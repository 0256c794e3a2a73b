"""Records what the machine of a rehearsal reports. No response from here makes it write to a disk."""

from collections.abc import Callable
from uuid import uuid4

import trio
from attrs import Factory, evolve, frozen

from provd.baremetal.installer.answer import management_mac
from provd.baremetal.installer.reports import SystemInfo, UdevInfo, parse_live_info
from provd.domain.baremetal.identity import Match, compare
from provd.domain.baremetal.rehearsal import Rehearsal
from provd.domain.disks.resolution import MissingDisk, UnclearDisk, UnusableDisk
from provd.domain.disks.selection import DiskSelection
from provd.domain.errors import CannotInstall, Invalid
from provd.domain.failures import NoPlan
from provd.domain.hosts import Host
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import capitalized
from provd.provisioning.callbacks.active_host import ActiveHost
from provd.provisioning.callbacks.disk_reports import LIST_SECONDS, after_inspection, disk_list_of
from provd.store.baremetal import identities, rehearsals
from provd.store.database import now
from provd.store.host_changes import AppState
from provd.system.rate_limit import RateLimit


@frozen(eq=False)
class RehearsalReports:
    app_state: AppState
    plan_of: Callable[[Host], InstallPlan | NoPlan]
    _lists: RateLimit = Factory(lambda: RateLimit(burst=20, seconds=5))
    """Limits the writes, because machines can send any number of lists."""

    async def inspected(self, active: ActiveHost, body: bytes) -> None:
        """Record the disks that the live system has found."""
        info = parse_live_info(body)
        plan = self.plan_of(active.host)
        if disk_list_of(info).disks and self._lists.allows(active.host.id):
            await self._advance(
                active, lambda before: evolve(before, disks=after_inspection(before.disks, info, plan))
            )

    async def listed(self, active: ActiveHost, udev: UdevInfo) -> None:
        """Record the disks and the network driver that the installer has."""

        def record(before: Rehearsal) -> Rehearsal:
            disks = evolve(before.disks, installer_disks=udev.disks)
            return evolve(before, disks=disks, driver=udev.drivers.get(before.mac, ""))

        if self._lists.allows(active.host.id):
            await self._advance(active, record)

    async def failed(self, active: ActiveHost, problem: str, advice: tuple[str, ...] = ()) -> None:
        """End the boot of the rehearsal with this result. Its operation goes on to bring the node back."""
        await self._advance(active, lambda before: evolve(before, problem=_sentence(problem), advice=advice))

    async def asked(self, active: ActiveHost, machine: SystemInfo) -> None:
        """Record that the installer has requested its answer file, and why a rebuild would refuse that."""
        with trio.move_on_after(LIST_SECONDS):
            while self._awaits_list(active):
                await self.app_state.change_signal.next().wait()
        problem = self._refusal(active.host, machine)
        nic = next(link.name for link in machine.links if link.mac == active.host.mac)

        def record(before: Rehearsal) -> Rehearsal:
            disks = before.disks.after_answer_request(str(uuid4()))
            return evolve(
                before,
                asked_at=now(),
                disks=disks,
                nic=one_line(nic),
                product=machine.identity.product,
                problem=problem or _missing_disk(disks),
            )

        await self._advance(active, record)

    def _awaits_list(self, active: ActiveHost) -> bool:
        disks = self.app_state.store.read(lambda db: rehearsals.get(db, active.operation.id)).disks
        return disks.expects_list and disks.installer_disks is None

    def _refusal(self, host: Host, machine: SystemInfo) -> str:
        known = self.app_state.store.read(lambda db: identities.get(db, host.id)).known
        plan = self.plan_of(host)
        if compare(known, machine.identity) is Match.OTHER:
            return _sentence(f"another machine than the known one has answered: {machine.identity.described}")
        if isinstance(plan, NoPlan):
            return _sentence(plan.reason)
        try:
            # The plan only has that NIC once a rebuild has saved the node's address.
            management_mac(plan, machine, host.needs.management_mac or host.mac)
        except (CannotInstall, Invalid) as exc:
            return _sentence(f"a rebuild would send no answer file: {exc}")
        return ""

    async def _advance(self, active: ActiveHost, step: Callable[[Rehearsal], Rehearsal]) -> None:
        await self.app_state.change(lambda change: rehearsals.advance(change.db, active.operation.id, step))


def _missing_disk(disks: DiskSelection) -> str:
    """Return a sentence if the installer cannot use the disks. A mere question to the owner is no failure."""
    if disks.seen is None:
        return ""
    try:
        disks.targets(disks.seen)
    except UnclearDisk as exc:
        if isinstance(exc, MissingDisk | UnusableDisk) or not disks.seen.disks:
            return _sentence(f"the installer has no disk to install on: {exc}")
    return ""


def _sentence(text: str) -> str:
    return f"{capitalized(one_line(text, 800)).rstrip('.')}."
