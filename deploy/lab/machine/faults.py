"""Faults of a machine that tests can enable."""

from attrs import define


@define(kw_only=True)
class Faults:
    """Each fault is checked when it matters, so tests can change it while the machine is off."""

    never_powers_on: bool = False
    ignores_boot_entry: bool = False
    """The firmware starts the disk, whatever was selected for this boot."""
    no_boot_offer: bool = False
    """The PXE boot gets nothing from provd, so the firmware goes on to the disk."""
    hangs_in: str = ""
    """`loader`, `live_system` or `installer`: it stops there without a network, until it is reset.

    It reaches the loader only if provd offers one.
    """
    first_boot_script_lost: bool = False
    """The installer gets its answer file, cannot download that script, and stops before it writes."""
    no_live_driver: bool = False
    """Only the installer has a driver for the network card, the live system has none."""
    loses_init: bool = False
    """The kernel does not keep the installer's /init if an archive replaces it, and panics without it."""
    needs_argument: str = ""
    """The installer hangs without this kernel argument."""
    port_forwards_late: bool = False
    """The installer gets its DHCP lease only after it has tried to request its answer file."""
    spanning_tree: bool = False
    """The switch port forwards after 30 s, which is too late for an installer with its own DHCP timeout."""
    answer_response_lost: bool = False
    """The first answer file gets lost. An operator at the console requests it again."""
    memory_fails: bool = False
    """Half of the memory is missing from the second installation on."""
    write_error: bool = False
    """The installer fails after it has erased the disk."""
    webhook_lost: bool = False
    duplicate_webhook: bool = False
    wrong_host_keys_in_webhook: bool = False
    unreadable_host_key: bool = False
    """The installer cannot read one of the keys, and reports `unknown` instead."""
    duplicate_phone_home: bool = False
    """The first-boot script runs twice."""
    defective_memory: bool = False
    """The test before an installation finds an error."""
    disk_stalls: bool = False
    """The live system does not get further with the disk that it erases."""
    broken_disk: str = ""
    """The kernel name of a disk that cannot be overwritten."""
    hostile_strings: bool = False
