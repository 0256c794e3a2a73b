"""The parts of a rebuild that need the operator's consent, because they were never run on real systems."""

from enum import StrEnum


class Untested(StrEnum):
    """An untested feature. Each value is also the name of the check that asks for the consent."""

    CEPH = "ceph"
    QDEVICE = "qdevice"
    REPLICATION = "replication"
    NETWORK_BOOT = "network-boot"
    """Nothing shows that this machine can boot from the network."""
