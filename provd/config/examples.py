"""The values of deploy/examples that provd never uses, because they are public or belong to nobody."""

from collections.abc import Mapping
from copy import deepcopy
from typing import Any

ROOT_HASH = "$6$c425af27247c49af$"
"""The beginning of the example's root password hash. The password is unknown."""
FINGERPRINT = (
    "FB:D7:72:E8:1B:41:56:13:E6:1A:86:E4:27:62:3D:09:54:F8:7E:F2:C3:A2:1B:D8:1A:6A:A9:5F:C0:FC:0B:21"
)
SSH_KEY = "AAAAC3NzaC1lZDI1NTE5AAAAIJ1m8JTv3Cy2h0hBo9PvYlOhKBkRhmkLhC3Nnq6ibwYC"
PUBLIC_URL = "http://192.168.1.100:8080"
LAN = {"interface": "eno1", "subnet": "192.168.1.0/24"}
FIRST_ADDRESS = "192.168.1.51/24"


def has_example(value: object) -> bool:
    """Whether the example's hash or SSH key is anywhere in a plain value."""
    return ROOT_HASH in str(value) or SSH_KEY in str(value)


def without_examples(values: Mapping[str, object]) -> tuple[dict[str, object], list[str]]:
    """Remove the example's values from the plain values of provisioning.yaml.

    Returns a copy without them, and the keys that were removed. The example's addresses are common in real
    networks. They count only beside its hash or fingerprint.
    """
    kept = deepcopy(dict(values))
    ignored: list[str] = []

    def section(name: str) -> dict[str, Any]:
        """Return a section of the copy, or an empty mapping if it is missing or not a mapping."""
        found = kept.get(name)
        return found if isinstance(found, dict) else {}

    def ignore(name: str, *keys: str) -> None:
        """Remove these keys from a section, and record those that had a value."""
        ignored.extend(f"{name}.{key}" for key in keys if section(name).pop(key, None) is not None)

    has_hash = has_example(section("credentials").get("root_password_hash"))
    has_cluster = section("proxmox").get("join_fingerprint") == FINGERPRINT
    if has_hash and has_cluster and section("server").get("public_url") == PUBLIC_URL:
        ignore("server", "public_url")
        if all(section("pxe").get(key) == value for key, value in LAN.items()):
            ignore("pxe", *LAN)
            if str(section("pxe").get("enabled")).lower() in ("true", "yes", "on"):
                ignore("pxe", "enabled")
    if has_cluster:
        ignore("proxmox", "existing_node", "join_fingerprint")
    if has_hash:
        ignore("credentials", "root_password_hash")
    if isinstance(keys := section("credentials").get("root_ssh_keys"), list) and has_example(keys):
        keys[:] = [key for key in keys if not has_example(key)]
        ignored.append("credentials.root_ssh_keys")
    return kept, ignored
