"""Names of Proxmox VE accounts (pve-access-control 9.1, `verify_username`)."""

import re

ROOT = "root@pam"
LONGEST_NAME = 64

_NAME = re.compile(r"[^\s:/]+@[A-Za-z][A-Za-z0-9._-]+")


def is_account(name: str) -> bool:
    """Whether the name has the form `user@realm`. The user can contain an @ too."""
    return len(name) <= LONGEST_NAME and name.isprintable() and _NAME.fullmatch(name) is not None


def realm_of(name: str) -> str:
    return name.rpartition("@")[2]
