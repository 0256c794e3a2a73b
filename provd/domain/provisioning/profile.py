"""The settings that a host gets after its installation, from its server type and its own options."""

import re
from collections.abc import Iterator, Mapping
from enum import StrEnum
from ipaddress import IPv4Address, IPv6Address
from typing import Annotated

import attrs
from attrs import field, frozen

from provd.domain.errors import Invalid, Problem
from provd.domain.provisioning.network import Interface, network_problems
from provd.domain.provisioning.profile_storage import ConfigId, ProfileStorage, Server, storage_problems
from provd.domain.provisioning.ssh_keys import parse_ssh_public_key
from provd.domain.text.patterns import matching
from provd.domain.text.printable import AnyText
from provd.domain.text.secrets import MASK

LONGEST_VARIABLE = 10_000


def parse_subscription_key(text: str) -> str:
    if text != MASK and not re.fullmatch(r"pve[1248][cbsp]-(arm-)?[0-9a-f]{10}", text):
        raise Invalid("must be a subscription key of Proxmox VE, like pve2c-0123456789")
    return text


def parse_variable(text: AnyText) -> str:
    """Validate the value of a variable, which an environment must be able to hold. Raises `Invalid`."""
    if len(text) > LONGEST_VARIABLE or re.search("[\0\ud800-\udfff]", text):
        raise Invalid(f"must be text of at most {LONGEST_VARIABLE} characters")
    return text


Package = Annotated[str, matching(r"[a-z0-9][a-z0-9+.-]{1,99}", "the name of a Debian package, like htop")]
"""Debian Policy §5.6.1."""
KernelArgument = Annotated[
    str, matching(r"[A-Za-z0-9_.,:=/@+%-]{1,200}", "one kernel argument, like iommu=pt")
]
"""Without characters that GRUB or a shell would interpret."""
PciId = Annotated[
    str, matching(r"[0-9a-f]{4}:[0-9a-f]{4}", "the ID of a device from `lspci -nn`, like 10de:2684")
]
ScriptName = Annotated[
    str,
    matching(
        r"([A-Za-z0-9][A-Za-z0-9_.-]{0,99})?", "the name of a file in the directory scripts, like setup.sh"
    ),
]
VariableName = Annotated[
    str, matching(r"[A-Za-z_][A-Za-z0-9_]{0,63}", "the name of a variable: letters, digits and _")
]


@frozen(kw_only=True)
class Acme:
    """Of the cluster: *Datacenter → ACME*."""

    account: ConfigId = "default"
    """An ACME account that the cluster has."""
    plugin: ConfigId | None = None
    """The cluster's plugin for the DNS challenge. None: the authority connects to the host on port 80."""


class Repositories(StrEnum):
    """Where Proxmox VE gets its updates."""

    NO_SUBSCRIPTION = "no-subscription"
    ENTERPRISE = "enterprise"


@frozen(kw_only=True)
class Profile:
    """None: provd leaves the setting as the installer made it."""

    network: tuple[Interface, ...] | None = None
    """A list of all interfaces. It replaces `/etc/network/interfaces`."""
    repositories: Repositories | None = None
    """The package repositories of Proxmox VE and Ceph."""
    subscription_key: Annotated[str, parse_subscription_key] | None = None
    """The key of a Proxmox VE subscription, for the enterprise repositories."""
    packages: tuple[Package, ...] | None = None
    """Additional Debian packages to install."""
    microcode: bool | None = None
    """Install updates for the processor."""
    kernel_arguments: tuple[KernelArgument, ...] | None = None
    """Additional arguments for the kernel of the installed system."""
    ntp: tuple[Server, ...] | None = None
    """Time servers, in place of Debian's."""
    dns: tuple[IPv4Address | IPv6Address, ...] | None = None
    """The addresses of up to three DNS servers."""
    pci_passthrough: tuple[PciId, ...] | None = None
    """Devices that guests use instead of the host, like `[10de:2684]`. The type needs `gpu: true`."""
    storage: tuple[ProfileStorage, ...] | None = None
    """A list of storages to define in Proxmox VE."""
    acme: Acme | None = None
    """Where the host gets the certificate for its name."""
    ssh_keys: tuple[Annotated[str, parse_ssh_public_key], ...] | None = None
    """Public keys of people who log in to this host as root."""
    script: ScriptName | None = None
    """A file in the directory `scripts` beside server-types.yaml. It runs last, as root. Empty: none."""
    variables: Mapping[VariableName, Annotated[str, parse_variable]] | None = field(default=None, hash=False)
    """Texts for the script, which gets `NAME` as `PROVD_VAR_NAME`. A host's are added to its type's.
    Only administrators see the values.
    """

    @property
    def has_secrets(self) -> bool:
        """Whether it gives a host something that a stranger's machine must not get."""
        return bool(self.script or self.subscription_key)

    def validation_errors(self) -> Iterator[Problem]:
        """Yield problems of network and storages, a key without its repository, and too many DNS servers."""
        for path, problem in network_problems(self.network) if self.network is not None else ():
            yield ("network", *path), problem
        for path, problem in storage_problems(self.storage or ()):
            yield ("storage", *path), problem
        if self.subscription_key and self.repositories is Repositories.NO_SUBSCRIPTION:
            yield ("subscription_key",), "needs the repositories: enterprise"
        if len(self.dns or ()) > 3:
            yield ("dns",), "has more than three servers, and the system ignores the others"

    def over(self, base: Profile) -> Profile:
        """Return a profile with these settings, and those of `base` where this one has none."""
        own = {name: value for name, value in attrs.asdict(self, recurse=False).items() if value is not None}
        if self.variables is not None:
            own["variables"] = {**(base.variables or {}), **self.variables}
        return attrs.evolve(base, **own)


NO_PROFILE = Profile()


@frozen(kw_only=True)
class EarlierProfiles:
    """How provd treats what earlier profiles have written on a host."""

    replaced: frozenset[str] = frozenset({"kernel_arguments", "pci_passthrough", "ssh_keys"})
    """The keys of which provd deletes the values that the present profile lacks."""
    kernel_arguments: frozenset[str] = frozenset()
    """All that provd has recorded as written for them."""


REPLACED = EarlierProfiles()
