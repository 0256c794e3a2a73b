"""Says in sentences what a node does not get back from its configuration backup."""

from provd.domain.text import wording
from provd.host_os.restore.preview import LOST_NAME_SERVERS, ONLY_SAVED, PreviewItem, shown

NOTABLE_SIZE = 1 << 20


def as_sentence(item: PreviewItem, node: str) -> str:
    """Describe in prose a setting or file that the node does not get back from its configuration backup.

    The item's title is a noun, which a reason can follow.
    """
    names = shown(item.names)
    if item.title == LOST_NAME_SERVERS:
        return (
            f"{node} reaches the DNS server {names} only through a service of its old system, such as a VPN. "
            "Set that service up again after a replacement, and check System > DNS in Proxmox VE."
        )
    title = item.title.removesuffix(f", {ONLY_SAVED}")
    subject, because, reason = title.partition(", because ")
    size = wording.size(item.size) if item.size and item.size >= NOTABLE_SIZE else ""
    details = "; ".join(filter(None, (names, size)))
    download = " You can download it from the configuration backup." if title != item.title else ""
    in_parentheses = f" ({details})" if details else ""
    return f"provd does not restore {subject}{in_parentheses}{because}{reason}.{download}"
