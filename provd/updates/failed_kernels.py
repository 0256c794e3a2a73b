"""Keeps a kernel that has failed on one node from reaching another one unnoticed."""

from collections.abc import Mapping

from provd.domain.checks import Check, impossible, warning
from provd.domain.updates.packages import Updates

NAME = "failed kernel"


def check_kernel(
    name: str, found: Updates, failed: Mapping[str, str], *, unattended: bool = False
) -> list[Check]:
    """Return a check if the node would boot a new kernel that has failed on a node before, or else none.

    `failed` maps each such kernel to a node on which it failed. The check is a warning, because an operator
    may try the kernel again. With `unattended` it blocks, because a schedule may not.
    """
    kernel = found.expected_kernel
    if kernel == found.kernel or kernel not in failed:
        return []
    message = f"{name} would boot kernel {kernel}, which did not work on {failed[kernel]}."
    advice = (
        f"Wait for a newer kernel, or run `provd host update {name}` while you can reach its console. "
        f"`proxmox-boot-tool kernel pin {found.kernel}` and `proxmox-boot-tool refresh` keep it from all "
        "new kernels until you unpin it."
    )
    return [(impossible if unattended else warning)(NAME, message, advice=advice)]
