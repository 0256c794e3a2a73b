"""Reads the settings of a node that take effect only at its next boot."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum
from importlib.resources import files

from attrs import field, frozen

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.host_os.apt.replies import named_facts
from provd.host_os.next_boot.network import differences
from provd.host_os.restore.kernel.drivers import FUNCTIONS, blacklisted, module_names
from provd.host_os.restore.kernel.next_boot import ConnectedNic
from provd.host_os.scripts import Run
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

_READ = 'r="${PROVD_ROOT:-}"\n' + FUNCTIONS + files(__package__).joinpath("facts.sh").read_text()

Facts = Mapping[str, Sequence[str]]


class Partition(StrEnum):
    """The state of a boot partition."""

    SOUND = "sound"
    ABSENT = "absent"
    UNREADABLE = "unreadable"
    INCOMPLETE = "incomplete"
    """It has no complete copy of the next kernel or its initrd."""
    OUTDATED = "outdated"
    """Its menu starts another kernel."""


@frozen
class Device:
    """A device that a lost module drives."""

    kind: str
    """`net`, `block` or `other`."""
    successors: frozenset[str]
    """The modules of the next kernel that can drive it, and are on no blacklist."""


@frozen(kw_only=True)
class LostModule:
    """A loaded module that the next kernel does not have under that name."""

    name: str
    is_added: bool = False
    """Whether it did not come with its kernel, but from DKMS or the like."""
    has_users: bool = False
    """Whether other modules depend on it."""
    is_mounted: bool = False
    devices: tuple[Device, ...] = ()


@frozen(kw_only=True)
class NextBoot:
    """What a node's next boot would start, and what it would lack or change."""

    running: str = ""
    kernel: str = ""
    """The kernel that the boot loader starts. Empty if it starts none, or that is unknown."""
    configured: str = ""
    """The kernel that the pins and /boot call for, if the boot loader has not been told."""
    is_container: bool = False
    has_menu: bool = True
    """Whether it has GRUB or systemd-boot. If not, `kernel` follows from its pins and /boot."""
    starts_no_kernel: bool = False
    """Whether the default entry is something else, such as a memory test."""
    ignores_pins: bool = False
    """Whether an EFI variable chooses the kernel."""
    running_is_removed: bool = False
    missing_files: tuple[str, ...] = ()
    """The files of the next kernel that are missing. An empty or damaged initrd counts."""
    lost_modules: tuple[LostModule, ...] = ()
    root_lacks: tuple[str, ...] = ()
    """The modules for the root file system that the kernel does not have."""
    initrd_lacks: tuple[str, ...] = ()
    """The modules for the root file system that the kernel has, but not in its initrd."""
    cards: tuple[ConnectedNic, ...] = ()
    """The NICs that have a link."""
    module_settings: Mapping[str, str] = field(factory=dict)
    """The files of modprobe and the kernel arguments, by name."""
    partitions: Mapping[str, Partition] = field(factory=dict)
    """The state of each boot partition, by UUID."""
    locked_at_boot: tuple[str, ...] = ()
    """The volumes for whose passphrase the boot waits."""
    locked_later: tuple[str, ...] = ()
    """The encrypted volumes that are open now, and stay locked after a boot."""
    absent_mounts: tuple[str, ...] = ()
    has_new_interfaces: bool = False
    renamed_cards: tuple[str, ...] = ()
    """The NICs that the boot would rename, like `eno1 to nic0`."""
    pending_sdn: tuple[str, ...] = ()
    """The parts of the SDN that have pending changes, like `zones`."""
    network_changes: tuple[str, ...] = ()
    """How /etc/network/interfaces differs from what runs for the management address."""
    unread: tuple[str, ...] = ()


async def read_next_boot(run: Run, kernel: str = "") -> NextBoot:
    """Read from a node which kernel its next boot starts, and what that boot would lack or change.

    `kernel` takes the place of the one that the boot loader would start. Raises `ClusterFailed`.
    """
    return parse_next_boot(await run(shell(_READ, kernel)))


def parse_next_boot(done: Completed) -> NextBoot:
    """Parse the output of facts.sh into a `NextBoot`. Raises `ClusterFailed` if it is incomplete."""
    facts = named_facts(done)
    if not facts["running"] or not (facts["choice"] or facts["container"]):
        raise ClusterFailed("its reply about the next boot is incomplete")
    kernel, why, arguments = [*one_line("".join(facts["choice"]), 4096).split(" ", 2), "", ""][:3]
    configured = one_line("".join(facts["configured"])).partition(" ")
    is_told = (
        why in ("once", "efi") or configured[0] == kernel or (why, configured[2]) == ("default", "newest")
    )
    kernel = one_line("".join(facts["instead"])) or kernel
    settings = _module_settings(facts, arguments.split())
    return NextBoot(
        running=one_line("".join(facts["running"])),
        kernel=kernel.removeprefix("-"),
        configured="" if is_told else configured[0],
        is_container=bool(facts["container"]),
        has_menu=not facts["no_menu"],
        starts_no_kernel=kernel == "-",
        ignores_pins=why == "efi",
        running_is_removed=bool(facts["running_removed"]),
        missing_files=tuple(_missing_files(facts, kernel)),
        lost_modules=tuple(_lost_modules(facts, blacklisted("\n".join(settings.values())))),
        root_lacks=_texts(facts["not_in_kernel"]),
        initrd_lacks=_texts(facts["not_in_initrd"]),
        cards=tuple(ConnectedNic.from_row(*row) for row in _rows(facts["card"], 4)),
        module_settings=settings,
        partitions={uuid: _partition(state) for uuid, state in _rows(facts["partition"], 2)},
        locked_at_boot=tuple(name for when, name in _rows(facts["locked"], 2) if when == "boot"),
        locked_later=tuple(name for when, name in _rows(facts["locked"], 2) if when != "boot"),
        absent_mounts=tuple(f"{target} ({source})" for source, target in _rows(facts["absent"], 2)),
        has_new_interfaces=bool(facts["interfaces_new"]),
        renamed_cards=_texts(facts["renamed"]),
        pending_sdn=_texts(facts["sdn"]),
        network_changes=_texts([*differences(facts)]),
        unread=_texts(facts["unread"]),
    )


def _texts(lines: Sequence[str]) -> tuple[str, ...]:
    """Return the distinct lines in their order, each made safe to print."""
    return tuple(dict.fromkeys(map(one_line, lines)))


def _rows(lines: Sequence[str], width: int) -> list[list[str]]:
    """Split each line into `width` fields, of which the last takes the rest.

    Raises `ClusterFailed` for fewer.
    """
    rows = [one_line(line, 1000).split(" ", width - 1) for line in lines]
    if any(len(row) != width for row in rows):
        raise ClusterFailed("provd does not understand its reply about the next boot")
    return rows


def _partition(state: str) -> Partition:
    """Parse the state of a boot partition. An unknown one counts as unreadable."""
    return Partition(state) if state in set(Partition) else Partition.UNREADABLE


def _missing_files(facts: Facts, kernel: str) -> Iterator[str]:
    """Yield the paths of those of a kernel's image, modules.dep and initrd that are missing or damaged."""
    paths = {
        "kernel_missing": f"/boot/vmlinuz-{kernel}",
        "modules_missing": f"/usr/lib/modules/{kernel}/modules.dep",
        "initrd": f"/boot/initrd.img-{kernel}",
    }
    return (path for fact, path in paths.items() if facts[fact])


def _module_settings(facts: Facts, arguments: Sequence[str]) -> dict[str, str]:
    """Return the text of each modprobe file by name, and each kernel argument under itself.

    A `blacklist` line for a module that is loaded by its name is left out, because it does not stop that.
    """
    by_name = module_names(",".join(facts["loaded_by_name"]))
    texts: defaultdict[str, str] = defaultdict(str)
    for name, _, line in (row.partition("\t") for row in facts["setting"]):
        if not (line.startswith("blacklist") and blacklisted(line) <= by_name):
            texts[one_line(name)] += f"{line}\n"
    return {**texts, **{word: word for word in arguments}}


def _lost_modules(facts: Facts, banned: frozenset[str]) -> Iterator[LostModule]:
    """Yield the loaded modules that the next kernel lacks, with their devices and other drivers for those.

    The `banned` modules do not count as other drivers.
    """
    devices = _rows(facts["device"], 3)
    for name, origin, users in _rows(facts["lost"], 3):
        yield LostModule(
            name=name,
            is_added=origin == "added",
            has_users=bool(module_names(users) - {"[permanent]"}),
            is_mounted=name in facts["mounted"],
            devices=tuple(
                Device(kind, module_names(others) - banned)
                for owner, kind, others in devices
                if owner == name
            ),
        )
