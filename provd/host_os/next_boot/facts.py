"""Reads what acts only at the next boot of a member."""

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
from provd.host_os.restore.kernel.next_boot import Card
from provd.host_os.scripts import Run
from provd.proxmox.ssh.shell import shell
from provd.system.ssh import Completed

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
    kind: str
    """`net`, `block` or `other`."""
    successors: frozenset[str]
    """The modules of the next kernel that can drive it, and are on no blacklist."""


@frozen(kw_only=True)
class LostModule:
    """It is loaded, and the next kernel has none of that name."""

    name: str
    is_added: bool = False
    """It did not come with its kernel, but from DKMS or the like."""
    has_users: bool = False
    """Other modules depend on it."""
    is_mounted: bool = False
    devices: tuple[Device, ...] = ()


@frozen(kw_only=True)
class NextBoot:
    running: str = ""
    kernel: str = ""
    """The one that the boot loader starts. Empty: none, or unknown."""
    configured: str = ""
    """The one that the pins and /boot call for, if the boot loader has not been told."""
    is_container: bool = False
    has_menu: bool = True
    """False: it has neither GRUB nor systemd-boot, so `kernel` follows from its pins and /boot."""
    starts_no_kernel: bool = False
    """The default entry is something else, such as a memory test."""
    ignores_pins: bool = False
    """An EFI variable chooses the kernel."""
    running_is_removed: bool = False
    missing_files: tuple[str, ...] = ()
    """Of the kernel. An empty or damaged initrd counts."""
    lost_modules: tuple[LostModule, ...] = ()
    root_lacks: tuple[str, ...] = ()
    """The modules for the root file system that the kernel does not have."""
    initrd_lacks: tuple[str, ...] = ()
    """Those that it has, but not in its initrd."""
    cards: tuple[Card, ...] = ()
    """Those with a link."""
    module_settings: Mapping[str, str] = field(factory=dict)
    """The files of modprobe and the kernel arguments, by name."""
    partitions: Mapping[str, Partition] = field(factory=dict)
    """By UUID."""
    locked_at_boot: tuple[str, ...] = ()
    """The volumes for whose passphrase the boot waits."""
    locked_later: tuple[str, ...] = ()
    """Those that are open now, and stay locked after a boot."""
    absent_mounts: tuple[str, ...] = ()
    has_new_interfaces: bool = False
    renamed_cards: tuple[str, ...] = ()
    """Like `eno1 to nic0`."""
    pending_sdn: tuple[str, ...] = ()
    """Like `zones`."""
    network_changes: tuple[str, ...] = ()
    """How /etc/network/interfaces differs from what runs for the management address."""
    unread: tuple[str, ...] = ()


async def read_next_boot(run: Run, kernel: str = "") -> NextBoot:
    """`kernel` takes the place of the one that the boot loader would start. Raises `ClusterFailed`."""
    return parse_next_boot(await run(shell(_READ, kernel)))


def parse_next_boot(done: Completed) -> NextBoot:
    found = named_facts(done)
    if not found["running"] or not (found["choice"] or found["container"]):
        raise ClusterFailed("its reply about the next boot is incomplete")
    kernel, why, arguments = [*one_line("".join(found["choice"]), 4096).split(" ", 2), "", ""][:3]
    configured = one_line("".join(found["configured"])).partition(" ")
    is_told = (
        why in ("once", "efi") or configured[0] == kernel or (why, configured[2]) == ("default", "newest")
    )
    kernel = one_line("".join(found["instead"])) or kernel
    settings = _module_settings(found, arguments.split())
    return NextBoot(
        running=one_line("".join(found["running"])),
        kernel=kernel.removeprefix("-"),
        configured="" if is_told else configured[0],
        is_container=bool(found["container"]),
        has_menu=not found["no_menu"],
        starts_no_kernel=kernel == "-",
        ignores_pins=why == "efi",
        running_is_removed=bool(found["running_removed"]),
        missing_files=tuple(_missing_files(found, kernel)),
        lost_modules=tuple(_lost_modules(found, blacklisted("\n".join(settings.values())))),
        root_lacks=_texts(found["not_in_kernel"]),
        initrd_lacks=_texts(found["not_in_initrd"]),
        cards=tuple(Card.from_row(*row) for row in _rows(found["card"], 4)),
        module_settings=settings,
        partitions={uuid: _partition(state) for uuid, state in _rows(found["partition"], 2)},
        locked_at_boot=tuple(name for when, name in _rows(found["locked"], 2) if when == "boot"),
        locked_later=tuple(name for when, name in _rows(found["locked"], 2) if when != "boot"),
        absent_mounts=tuple(f"{target} ({source})" for source, target in _rows(found["absent"], 2)),
        has_new_interfaces=bool(found["interfaces_new"]),
        renamed_cards=_texts(found["renamed"]),
        pending_sdn=_texts(found["sdn"]),
        network_changes=_texts([*differences(found)]),
        unread=_texts(found["unread"]),
    )


def _texts(lines: Sequence[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(map(one_line, lines)))


def _rows(lines: Sequence[str], width: int) -> list[list[str]]:
    rows = [one_line(line, 1000).split(" ", width - 1) for line in lines]
    if any(len(row) != width for row in rows):
        raise ClusterFailed("provd does not understand its reply about the next boot")
    return rows


def _partition(state: str) -> Partition:
    return Partition(state) if state in set(Partition) else Partition.UNREADABLE


def _missing_files(found: Facts, kernel: str) -> Iterator[str]:
    paths = {
        "kernel_missing": f"/boot/vmlinuz-{kernel}",
        "modules_missing": f"/usr/lib/modules/{kernel}/modules.dep",
        "initrd": f"/boot/initrd.img-{kernel}",
    }
    return (path for fact, path in paths.items() if found[fact])


def _module_settings(found: Facts, arguments: Sequence[str]) -> dict[str, str]:
    """The keyword `blacklist` does not stop a module that is loaded by its name."""
    by_name = module_names(",".join(found["loaded_by_name"]))
    texts: defaultdict[str, str] = defaultdict(str)
    for name, _, line in (one.partition("\t") for one in found["setting"]):
        if not (line.startswith("blacklist") and blacklisted(line) <= by_name):
            texts[one_line(name)] += f"{line}\n"
    return {**texts, **{word: word for word in arguments}}


def _lost_modules(found: Facts, banned: frozenset[str]) -> Iterator[LostModule]:
    devices = _rows(found["device"], 3)
    for name, origin, users in _rows(found["lost"], 3):
        yield LostModule(
            name=name,
            is_added=origin == "added",
            has_users=bool(module_names(users) - {"[permanent]"}),
            is_mounted=name in found["mounted"],
            devices=tuple(
                Device(kind, module_names(others) - banned)
                for owner, kind, others in devices
                if owner == name
            ),
        )
