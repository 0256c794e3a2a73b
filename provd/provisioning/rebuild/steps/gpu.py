"""Checks that a host with `gpu: true` can pass its GPUs through, and says which driver holds each."""

from provd.domain.activity import Event, Level
from provd.domain.baremetal.gpus import GpuReport
from provd.domain.errors import ProfileFailed
from provd.domain.operations import Kind
from provd.domain.steps import Idle
from provd.domain.text.wording import capitalized, listed
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.profile.gpu import Passthrough, read_passthrough
from provd.host_os.profile.passthrough import NOT_TAKEN, VFIO, PassedDevices, read_devices
from provd.operations.context import Context
from provd.operations.step import Situation, Step
from provd.proxmox.read_limit import RETRY_LOGIN_SECONDS, ReadTimedOut, reading

NAME = "check_gpu"


def _wants_gpu(context: Context) -> bool:
    profiles = context.services[HostProfiles]
    server_type = profiles.server_types.of(context.host)
    return (server_type is not None and server_type.gpu) or bool(profiles.of(context.host).pci_passthrough)


async def plan_check(context: Context) -> None:
    """Add the check to the plan if the host passes devices through. A repair only repeats a failed one."""
    if _wants_gpu(context) and context.operation.kind is not Kind.REPAIR:
        await context.include(NAME)


def _drivers(report: GpuReport) -> str:
    """Return the sentence that names the driver of each function of each GPU."""
    gpus = (
        f"GPU {gpu.address}: "
        + ", ".join(
            f"{report.drivers[function.address] or 'no driver'} holds {function.id} ({function.kind})"
            for function in gpu.functions
        )
        for gpu in report.gpus
    )
    return ". ".join(gpus) or "It has no GPU"


def _problem(found: Passthrough, wanted: PassedDevices, node: str) -> str:
    """Return why passthrough does not work, and what to do. Empty: it works, or may after a reboot."""
    if not found.is_iommu_on and found.is_off_in_firmware:
        return (
            "The IOMMU is off in the firmware. Turn on VT-d (Intel) or AMD-Vi in the firmware setup of "
            f"{node}, at its next reboot"
        )
    if wanted.awaits_reboot:
        return ""
    if not found.is_iommu_on and found.off_argument:
        return (
            f"The IOMMU is off, because the kernel has the argument {found.off_argument}. Remove that from "
            f"the profile or the boot loader, and reboot {node}"
        )
    if not found.is_iommu_on:
        return (
            f"The IOMMU is off. `dmesg | grep -e DMAR -e AMD-Vi` on {node} shows why. Correct that, and "
            "reboot it"
        )
    if missed := [f"{device.id} ({device.driver or 'no driver'} does)" for device in wanted.not_held]:
        return f"The IOMMU is on, but {VFIO} does not hold {listed(missed)}. {NOT_TAKEN}, and reboot {node}"
    return ""


async def _check_gpu(context: Context) -> str:
    """Report the IOMMU and the driver of each GPU. Raises `Incomplete` if passthrough does not work.

    A running node may still wait for its reboot. That resolves no earlier failure.
    """
    if not _wants_gpu(context):
        return Idle("its type has no `gpu: true`")
    node = context.node
    access = context.services.access
    then = f"Then run `provd host repair {node}`"
    if not access.joins(context.host) or access.credentials.key is None:
        then = f"provd cannot check it again, so run `provd host unfinished {node} --dismiss {NAME}` then"
    ids = context.services[HostProfiles].of(context.host).pci_passthrough or ()
    try:
        with reading(node, "its GPUs", silence=RETRY_LOGIN_SECONDS):
            found = await read_passthrough(context.run)
            wanted = await read_devices(context.run, ids)
    except (ProfileFailed, ReadTimedOut) as exc:
        message = f"provd could not read the IOMMU and the GPUs: {exc}. Check the host. {then}"
        raise context.incomplete(Event.PROFILE_FAILED, message) from exc
    drivers = ". ".join(filter(None, [_drivers(found.report), capitalized(wanted.absence)]))
    if problem := _problem(found, wanted, node):
        raise context.incomplete(Event.PROFILE_FAILED, f"{problem}. {then}. {drivers}")
    message = f"The IOMMU is {'on' if found.is_iommu_on else 'off'}. {drivers}"
    if found.is_iommu_on and not wanted.not_held:
        await context.report(Event.PROFILE_GPU_CHECKED, message)
        return message
    message += f". Passthrough needs a reboot of {node}"
    if context.has_temporary_key or context.has_unfinished(NAME):
        raise context.incomplete(Event.PROFILE_FAILED, f"{message}. {then}")
    message += f". After it, `provd host apply-profile {node}` checks it again"
    await context.report(Event.PROFILE_APPLIED, message, Level.WARNING)
    return message


def _is_still_due(situation: Situation) -> bool:
    """Whether the last installation has planned the check, but not passed it.

    A retry after the join does not apply the profile again.
    """
    return NAME in situation.planned - situation.done


CHECK_GPU = Step(name=NAME, title="Check GPU passthrough", do=_check_gpu, when=_is_still_due)
"""`plan_check` adds it to a plan, because the host's type can change until then."""
