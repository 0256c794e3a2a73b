"""Says why a pin holds a kernel back, and whether a reboot can remove the pin."""

from collections.abc import Mapping

from provd.domain.checks import Check, impossible, ok
from provd.domain.text.wording import listed
from provd.domain.updates.kernels import Pin
from provd.domain.updates.packages import Updates

NAME = "pinned kernel"
RESET_DEFAULT = (
    "With GRUB, set GRUB_DEFAULT=0 in /etc/default/grub and run `update-grub`. With systemd-boot, run "
    "`bootctl set-default ''`. Then run `proxmox-boot-tool refresh`."
)


def describe(name: str, pin: Pin, failed: Mapping[str, str]) -> str:
    """Return a message that the node `name` is kept on an old kernel, and what the newer one lacks.

    `failed` has a node for each kernel whose trial has failed.
    """
    cause = "A pin" if pin.can_unpin else "The default of its boot loader"
    message = f"{cause} keeps {name} on kernel {pin.kernel}, so it lacks the fixes of {pin.newer}."
    if pin.newer in failed:
        message += f" That kernel did not work on {failed[pin.newer]}."
    if pin.missing_drivers:
        message += f" DKMS has not built {listed(pin.missing_drivers)} for it."
    return message


def advise(pin: Pin, failed: Mapping[str, str]) -> str:
    """Return advice on how to get a node from its pinned kernel to the newer one.

    `failed` has a node for each kernel whose trial has failed.
    """
    if not pin.can_unpin:
        return RESET_DEFAULT
    if not pin.is_installed:
        return "Install that kernel first. provd then offers its trial."
    if pin.missing_drivers:
        return f"First install proxmox-headers-{pin.newer} there, and run `dkms autoinstall -k {pin.newer}`."
    if pin.newer in failed:
        return "Wait for a newer kernel, or try this one again while you can reach the console."
    return "A reboot can try it, and ends the pin only if the node then has a network."


def check_unpin(name: str, found: Updates) -> Check:
    """Check whether a reboot may remove the kernel pin of the node `name`.

    It may not if the boot loader's default chooses the kernel, or if the running kernel is not installed.
    """
    if not found.kernel_pinned:
        return ok(NAME, f"{name} has no pinned kernel.")
    if not found.can_unpin:
        message = f"The default of its boot loader chooses the kernel of {name}, and provd only ends a pin."
        return impossible(NAME, message, advice=RESET_DEFAULT)
    if found.kernel not in {kernel.release for kernel in found.kernels}:
        message = f"{name} could not return to kernel {found.kernel}, which is no longer installed."
        return impossible(NAME, message, advice=f"First run `provd host restart {name}`.")
    return ok(NAME, f"The pin of {found.next_kernel} ends if kernel {found.newest_kernel} works.")
