"""Reads server-types.yaml, and reloads it when it changes.

While the file is invalid, the last valid server types stay active, and `problem` says what is wrong.
"""

import re
from collections.abc import Awaitable, Callable, Iterator, Mapping
from operator import attrgetter
from pathlib import Path
from typing import Annotated

import trio
from attrs import evolve, frozen

from provd.config import examples
from provd.config.deadlines import DeadlineOverrides
from provd.config.fields import Country, Disk, Domain, Filesystem, Keyboard, Mailto, Raid, Timezone
from provd.config.yaml_file import PARSER, Document
from provd.config.yaml_types import typed
from provd.domain.baremetal.power import PowerDriver
from provd.domain.errors import ConfigError, Invalid, Problem
from provd.domain.hosts import TEST_MACHINE, AddressPool, Host, Membership, parse_hostname
from provd.domain.provisioning import install_plan, kernel_workarounds
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.provisioning.disk_options import (
    DEFAULT_BTRFS,
    DEFAULT_LVM,
    DEFAULT_ZFS,
    BtrfsOptions,
    LvmOptions,
    ZfsOptions,
    options_key,
)
from provd.domain.provisioning.products import Product
from provd.domain.provisioning.profile import NO_PROFILE, KernelArgument, Profile
from provd.domain.text import input_parser
from provd.domain.text.input_parser import NOT_A_KEY
from provd.domain.text.printable import Prose
from provd.domain.text.secrets import MASK, Secret
from provd.system.small_files import is_missing

CHECK_SECONDS = 0.5
"""How often the file is checked for changes. Polling is cheaper than a package and a thread for inotify."""


def parse_type_key(text: str) -> str:
    """Validate the key of a server type: up to 63 letters, digits and `. _ -`. Raises `Invalid`."""
    if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9._-]{0,62}", text):
        raise Invalid(f"{text[:80]!r} is not a key for a server type: letters, digits and . _ -")
    return text


def parse_hostname_prefix(text: str) -> str:
    """Validate the prefix of generated host names: `gpu-` gives gpu-1, gpu-2 and so on. Raises `Invalid`."""
    try:
        return parse_hostname(f"{text}1000").removesuffix("1000")
    except Invalid as exc:
        raise Invalid(f"{text[:80]!r} cannot begin a host name like {text[:80]}1") from exc


@frozen(kw_only=True)
class ServerType:
    """One kind of machine. None and empty: use the default in `install` of provisioning.yaml.

    `baremetal/installer/plan.py` combines these settings with those of the host, and `answer.py` beside it
    writes the answer file.
    """

    key: Annotated[str, NOT_A_KEY] = ""
    """Its name in the API: the key that its settings have in the file."""
    display_name: Prose
    """The name of the type in the dashboard."""
    boot_disk: Disk
    """The disk to erase and install on: a name like `/dev/nvme0n1`, a serial number, a link in
    `/dev/disk/by-id`, or a rule like `smallest nvme`. If a node keeps the layout of its old system RAID, all
    disks of that RAID are erased instead.
    """
    management_nic: Annotated[str, install_plan.parse_nic_name] | None = None
    """Optional. Default: the NIC that has the node's static address now, or else the one that boots."""
    gpu: bool = False
    """Turn on IOMMU and vfio for GPU passthrough, and check that they work."""
    hostname_prefix: Annotated[str, parse_hostname_prefix]
    """The start of default host names: `pve-` gives pve-1, pve-2 and so on."""

    product: Product = Product.PVE
    """What rebuilds install, unless the host has its own."""
    installer_arguments: tuple[KernelArgument, ...] = ()
    """For the kernel of the installer and the live system. Proxmox VE also keeps them in the new system."""
    boot_mode: BootChoice = BootChoice.AUTO
    """With `original`, the installer boots as Proxmox documents it, without provd's live system. That needs
    disks that are named by their serial numbers.
    """
    disks: tuple[Disk, ...] = ()
    """All disks of a RAID, including the boot disk. Empty: all disks of a node's old system RAID are erased
    if it keeps that layout, and otherwise only the boot disk.
    """
    filesystem: Filesystem | None = None
    """Overrides `install.filesystem`."""
    raid: Raid | None = None
    """Overrides `install.raid`."""
    lvm: LvmOptions = DEFAULT_LVM
    """Sizes for ext4 and xfs."""
    zfs: ZfsOptions = DEFAULT_ZFS
    btrfs: BtrfsOptions = DEFAULT_BTRFS
    timezone: Timezone | None = None
    """Overrides `install.timezone`."""
    keyboard: Keyboard | None = None
    """Overrides `install.keyboard`."""
    country: Country | None = None
    """Overrides `install.country`."""
    mailto: Mailto | None = None
    """Overrides `install.mailto`."""
    domain: Domain | None = None
    """Overrides `install.domain`."""
    deadlines: DeadlineOverrides = frozendict()
    """The deadlines that differ from those in provisioning.yaml, like `{installing: 90m}`."""
    addresses: AddressPool | None = None
    """A range of static addresses for new hosts. None: the installer keeps the host's DHCP lease."""
    profile: Profile = NO_PROFILE
    """What provd sets up after the installation."""
    power: tuple[PowerDriver, ...] = ()
    """How provd switches these machines on and off. It tries the drivers in this order."""

    @property
    def has_raid(self) -> bool:
        """Whether it describes a system on several disks."""
        return bool(self.disks) or self.raid not in (None, "raid0")

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the key and reason for each conflict in disks, file system, installer arguments or profile.

        `check_plan` checks the number of disks, because a host can override them.
        """
        if self.disks and self.boot_disk not in self.disks:
            yield ("disks",), f"must include the boot disk {self.boot_disk}"
        if any(argument.startswith("initrd=") for argument in self.installer_arguments):
            yield ("installer_arguments",), "must not have initrd=, which depends on the boot loader"
        if self.filesystem and self.raid and self.raid not in install_plan.RAIDS[self.filesystem]:
            yield ("raid",), f"is not a RAID level of {self.filesystem}"
        for key, unset in (("lvm", DEFAULT_LVM), ("zfs", DEFAULT_ZFS), ("btrfs", DEFAULT_BTRFS)):
            if self.filesystem and getattr(self, key) != unset and key != options_key(self.filesystem):
                yield (key,), f"is not for {self.filesystem}"
        if self.profile.subscription_key == MASK:
            yield ("profile", "subscription_key"), "must be the key itself"
        if self.profile != NO_PROFILE and self.product is not Product.PVE:
            yield ("profile",), f"is for {Product.PVE.label} only, not for {self.product.label}"


TEST_TYPE = ServerType(
    key=TEST_MACHINE, display_name=Prose("Test machine"), boot_disk="/dev/sda", hostname_prefix="test"
)
"""The server type of the machine of a test installation.

It has nothing of a real type, whose power drivers, addresses and profile belong to real machines.
"""


@frozen
class TypesByKey:
    server_types: Mapping[Annotated[str, parse_type_key], ServerType]


@frozen
class ServerTypesFile(TypesByKey):
    """The content of server-types.yaml."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield an error for each power driver whose password is written in the file itself."""
        for key, server_type in self.server_types.items():
            for number, driver in enumerate(server_type.power):
                if driver.password is not None:
                    path = ("server_types", key, "power", number, "password")
                    yield path, "must not be in this file: use password_file"


def parse_server_types(values: Mapping[str, object]) -> Mapping[str, ServerType]:
    """Parse the server types that are stored in the database, by key. Raises `InputErrors`.

    Each power driver gets a password, if only an empty one, so that none uses a systemd credential.
    """
    types = input_parser.parse(TypesByKey, typed({"server_types": values}, TypesByKey), PARSER).server_types
    return {
        key: evolve(
            server_type,
            key=key,
            power=tuple(
                evolve(driver, password=driver.password or Secret("")) for driver in server_type.power
            ),
        )
        for key, server_type in types.items()
    }


def load_server_types(path: Path) -> Mapping[str, ServerType]:
    """Read server-types.yaml. Raises `ConfigError` with a line for every problem."""
    document = Document(path)
    has_types = any(value is not None or key != "server_types" for key, value in document.values.items())
    types = document.parse(ServerTypesFile).server_types if has_types or document.problems else {}
    return frozendict({key: evolve(settings, key=key) for key, settings in types.items()})


def without_examples(server_type: ServerType) -> ServerType:
    """Return the type without the example's SSH key, and without the example's addresses beside that key."""
    keys = server_type.profile.ssh_keys or ()
    pool = server_type.addresses
    if not examples.has_example(keys):
        return server_type
    own = tuple(key for key in keys if not examples.has_example(key))
    return evolve(
        server_type,
        profile=evolve(server_type.profile, ssh_keys=own or None),
        addresses=None if pool is not None and str(pool.first) == examples.FIRST_ADDRESS else pool,
    )


class ServerTypes:
    """The active server types, and what is wrong with the file if it is invalid."""

    def __init__(self, path: Path, *, optional: bool = False) -> None:
        """Load the file. Raises `ConfigError` if it is invalid. An `optional` file can be missing."""
        self.path = path
        self.from_file: Mapping[str, ServerType] = {}
        self.current: Mapping[str, ServerType] = {}
        """Those of the file, and the stored ones with other keys."""
        self.problem: str | None = None
        self.ignored: list[str] = []
        """The keys in the file that have the values of the example."""
        self._optional = optional
        self._stored: Mapping[str, ServerType] = {}
        self._load()

    @property
    def scripts(self) -> Path:
        """The directory with the owner's own scripts. A profile cannot name any other file."""
        return self.path.with_name("scripts")

    def use_stored(self, stored: Mapping[str, ServerType]) -> None:
        """Set the server types from the database, and merge them into `current`.

        The file wins for the same key.
        """
        self._stored = stored
        others = {key: server_type for key, server_type in stored.items() if key not in self.from_file}
        self.current = frozendict({**self.from_file, **others})

    def _load(self) -> None:
        """Read the file, drop the example's values, and update the active types. Raises `ConfigError`.

        An optional file that is missing is skipped, unless types were loaded from it before.
        """
        self._loaded = self._version()
        # A file that disappears is a problem, and its types stay.
        if self.from_file or not self._optional or not is_missing(self.path):
            written = load_server_types(self.path)
            # An editor can leave the file empty for a moment.
            if self.from_file and not written and not Document(self.path).values:
                raise ConfigError(f"{self.path}: is empty. To remove all types, write `server_types: {{}}`")
            self.from_file = {key: without_examples(server_type) for key, server_type in written.items()}
            self.ignored = [
                f"{key}.{name}"
                for key, server_type in written.items()
                for name in ("profile.ssh_keys", "addresses")
                if attrgetter(name)(server_type) != attrgetter(name)(self.from_file[key])
            ]
            self.use_stored(self._stored)

    def of(self, host: Host) -> ServerType | None:
        """Return the server type of a host, or None if that type has been removed."""
        return TEST_TYPE if host.is_test else self.current.get(host.server_type)

    def product_of(self, host: Host) -> Product:
        """Return the product that a rebuild of the host installs: its own, its type's, or else Proxmox VE."""
        server_type = self.of(host)
        return host.options.product or (server_type.product if server_type is not None else Product.PVE)

    def profile_of(self, host: Host) -> Profile:
        """Return a host's profile: its own settings on top of its server type's, if it has one.

        Products other than Proxmox VE have no profile: they have other repositories and no bridge.
        """
        if self.product_of(host) is not Product.PVE:
            return NO_PROFILE
        server_type = self.of(host)
        base = server_type.profile if server_type is not None else NO_PROFILE
        return host.options.profile.over(base) if host.options.profile is not None else base

    def installer_arguments(self, host: Host) -> tuple[str, ...]:
        """Return the installer's kernel arguments: those that the machine needs, and those of its type."""
        server_type = self.of(host)
        configured = server_type.installer_arguments if server_type is not None else ()
        return kernel_workarounds.merged(host.needs.kernel_arguments, configured)

    def boot_choice(self, host: Host) -> BootChoice:
        """Return the host's setting `boot_mode`: its own, or else that of its type."""
        server_type = self.of(host)
        return host.options.boot_mode or (server_type.boot_mode if server_type else BootChoice.AUTO)

    def is_standalone(self, host: Host) -> bool:
        """Whether the host joins no cluster, by its options or its product, and is ready once installed."""
        return host.options.cluster is Membership.NONE or self.product_of(host) is not Product.PVE

    def reload(self) -> bool:
        """Read the file now. Returns whether it is valid; if not, the active types stay."""
        try:
            self._load()
        except ConfigError as exc:
            self.problem = str(exc)
        else:
            self.problem = None
        return self.problem is None

    def why_undescribed(self, host: Host) -> str:
        """Read the file if it has changed, and return why it does not describe the host, or an empty text."""
        if self._version() != self._loaded:
            self.reload()
        if self.problem is not None:
            return f"provd cannot use the newest server types. Correct {self.problem}"
        if self.of(host) is None:
            return (
                f"there is no server type {host.server_type}. Add it again, or run "
                f"`provd host edit {host.hostname} --type KEY`"
            )
        return ""

    async def watch(
        self,
        on_change: Callable[[], Awaitable[None]],
        *,
        task_status: trio.TaskStatus[None] = trio.TASK_STATUS_IGNORED,
    ) -> None:
        """Reload whenever the file changes, and call `on_change` when its types or `problem` changed.

        Runs until cancelled. Changes by `reload` are reported too.
        """
        reported = (self.from_file, self.problem)
        seen = self._loaded
        task_status.started()
        while True:
            version = self._version()
            # Wait until it stays the same: editors write in several steps.
            if version == seen != self._loaded:
                self.reload()
            seen = version
            if reported != (self.from_file, self.problem):
                reported = (self.from_file, self.problem)
                await on_change()
            await trio.sleep(CHECK_SECONDS)

    def _version(self) -> tuple[int, int, int] | None:
        """Return the file's inode, size and modification time, or None if it is missing.

        The value differs after each change, also if an editor replaced the file.
        """
        try:
            file = self.path.stat()
        except OSError:
            return None
        return file.st_ino, file.st_size, file.st_mtime_ns
