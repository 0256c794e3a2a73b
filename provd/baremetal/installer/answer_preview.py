"""Previews the answer file of a host before its installation."""

from attrs import evolve, frozen

from provd.baremetal.installer.answer import build_answer
from provd.baremetal.installer.answer_schema import validation_errors
from provd.baremetal.installer.disk_setup import disk_selector
from provd.baremetal.installer.reports import Dmi, SystemInfo
from provd.domain.baremetal.hardware import Hardware, Link, management_link
from provd.domain.disks.resolution import UnclearDisk
from provd.domain.disks.selection import DiskSelection
from provd.domain.errors import CannotInstall
from provd.domain.hosts import Host
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.text.secrets import Secret

MASK = "••••••••"

TOKEN = "made-anew-for-each-operation"  # noqa: S105  # what stands in its place
"""A placeholder, because the token belongs to an operation that does not exist yet."""


@frozen(kw_only=True)
class AnswerPreview:
    masked: str
    """The TOML without secrets. Empty if it cannot be built."""
    wrong: tuple[str, ...]
    """Errors that would stop the installer, or the reason why there is no answer file."""


def preview_answer(
    host: Host,
    plan: InstallPlan,
    hardware: Hardware | None,
    release: tuple[int, int],
    public_url: str,
    fingerprint: str = "",
) -> AnswerPreview:
    """Build and validate a host's answer file for `release`, and return it with secrets masked."""
    api = f"{public_url}/api/hosts/{host.id}"
    machine = machine_of(host, plan, hardware, release)

    def built(plan: InstallPlan) -> str:
        return build_answer(
            plan,
            machine,
            boot_mac=host.mac,
            webhook_url=f"{api}/installed",
            webhook_token=Secret(TOKEN),
            first_boot_url=f"{api}/first-boot-script?token={TOKEN}",
            fingerprint=fingerprint,
            disks=disks_of(plan, hardware),
        )

    try:
        masked = built(evolve(plan, root_password_hash=Secret(MASK)))
        return AnswerPreview(masked=masked, wrong=validation_errors(built(plan), machine.installer))
    except CannotInstall as exc:
        return AnswerPreview(masked="", wrong=(str(exc),))


def disks_of(plan: InstallPlan, hardware: Hardware | None) -> DiskSelection:
    """Return the disks that the plan selects in the last hardware report, for a preview.

    Placeholders stand for disks that only an inspection can select.
    """
    selection = DiskSelection.shown(plan.disks, hardware.disks if hardware is not None else None)
    try:
        disk_selector(selection)
    except UnclearDisk:
        return DiskSelection(names=tuple(f"/dev/inspected-disk-{n + 1}" for n in range(len(plan.disks))))
    return selection


def machine_of(
    host: Host, plan: InstallPlan, hardware: Hardware | None, release: tuple[int, int]
) -> SystemInfo:
    """Return the system information for a preview, with the NICs of the last hardware report.

    If that lacks the management NIC, a made-up NIC that fits the plan takes their place.
    """
    links = hardware.links if hardware is not None and is_reported(host, plan, hardware) else ()
    return SystemInfo(
        release=release,
        product=plan.product,
        links=links or (Link(plan.management_nic or "eth0", plan.management_mac or host.mac),),
        dmi=Dmi(uuid="", serial="", product_name=""),
    )


def is_reported(host: Host, plan: InstallPlan, hardware: Hardware | None) -> bool:
    """Whether the hardware report contains the management NIC."""
    mac = plan.management_mac or host.mac
    return hardware is not None and management_link(hardware.links, plan.management_nic, mac) is not None
