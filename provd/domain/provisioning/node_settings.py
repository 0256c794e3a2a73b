"""The settings in which a new node should be like the other nodes, and how it differs from them."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from shlex import quote

from attrs import evolve, frozen

from provd.domain.provisioning.profile import Repositories
from provd.domain.provisioning.timezones import TIMEZONES
from provd.domain.text.wording import listed

TEST_REPOSITORY = "test"


@frozen(kw_only=True)
class NodeSettings:
    """An empty text means that the node has none, or that it is not known yet."""

    repository: str = ""
    """The repository of Proxmox VE: one of `Repositories`, or `test`."""
    dns: str = ""
    """The first DNS server that is not on the node itself."""
    timezone: str = ""
    bridges: frozenset[str] = frozenset()
    management: str = ""
    """The bridge and VLAN of the interface with the gateway, like `vmbr0` or `vmbr0.10`."""


@frozen
class Difference:
    """A setting that all other nodes share, and that a new node lacks."""

    subject: str
    message: str
    advice: str
    """How to end it before the installation."""
    later: str
    """How to end it on the running node."""


@frozen(kw_only=True)
class OtherNodes:
    """What provd has read of the nodes that a new one joins."""

    settings: Mapping[str, NodeSettings] = frozendict()
    """By node."""
    unread: Mapping[str, str] = frozendict()
    """What provd could not read, such as a node or `the guests`, with the reason."""
    bridge_users: Mapping[str, Sequence[str]] = frozendict()
    """The labels of the guests on each bridge."""

    @property
    def shared(self) -> NodeSettings:
        """The settings on which all nodes agree that provd could read."""
        every = self.settings.values()
        return NodeSettings(
            repository=_unanimous({node.repository for node in every}),
            dns=_unanimous({node.dns for node in every}),
            timezone=_unanimous({node.timezone for node in every}),
            bridges=frozenset.intersection(*(node.bridges for node in every)) if every else frozenset(),
        )

    def gap(self, name: str) -> str:
        """Return a sentence on what the node `name` was not compared with. Empty if there is nothing."""
        reasons = [f"{subject} ({why})" for subject, why in sorted(self.unread.items())]
        return f"provd could not compare {name} with {listed(reasons, 3)}." if reasons else ""

    def differences(
        self, name: str, own: NodeSettings, chosen: Repositories | None = None
    ) -> Iterator[Difference]:
        """Yield what the node `name` lacks of the shared settings. An unknown value of its own is none.

        `chosen` is the repository that its profile names.
        """
        shared = self.shared
        if shared.repository and own.repository != shared.repository:
            yield _other_repository(name, own.repository, shared.repository, chosen)
        if own.dns and shared.dns and own.dns != shared.dns:
            message = f"{name} has the DNS server {own.dns}, but the other nodes have {shared.dns}."
            found = _in_profile("dns", name, message, f"`dns: [{shared.dns}]`")
            yield evolve(found, advice=f"{found.advice} Or enter it as the DNS server of a static address.")
        if own.timezone and shared.timezone and own.timezone != shared.timezone:
            yield _other_timezone(name, own.timezone, shared.timezone)
        if missing := sorted((shared.bridges - own.bridges) & self.bridge_users.keys()):
            guests = dict.fromkeys(guest for bridge in missing for guest in self.bridge_users[bridge])
            bridges = f"the bridge{'s' if len(missing) > 1 else ''} {listed(missing)}"
            message = f"{name} lacks {bridges} of the other nodes, so it cannot run {listed(guests)}."
            yield _in_profile("bridges", name, message, f"a `network` with {listed(missing)}")


def _unanimous(values: Collection[str]) -> str:
    return next(iter(values)) if len(values) == 1 else ""


def _other_repository(name: str, own: str, shared: str, chosen: Repositories | None) -> Difference:
    has = f"the repository {own}" if own else "no repository of Proxmox VE"
    message = f"{name} has {has}, but the other nodes have {shared}."
    if TEST_REPOSITORY in (own, shared):  # A profile neither adds nor removes it.
        where = "that in Proxmox VE: select the node, then Updates → Repositories."
        return Difference(
            "repositories", message, f"After the installation, change {where}", f"Change {where}"
        )
    key = " and its `subscription_key`" if shared == Repositories.ENTERPRISE else ""
    found = _in_profile("repositories", name, message, f"`repositories: {shared}`{key}")
    if own != chosen:
        return found
    first = f"Its profile chooses {own}. If that is intended, switch the other nodes too. If not:"
    return evolve(found, advice=f"{first} {found.advice}", later=f"{first} {found.later}")


def _other_timezone(name: str, own: str, shared: str) -> Difference:
    message = f"{name} has the time zone {own}, but the other nodes have {shared}."
    command = f"`timedatectl set-timezone {quote(shared)}` on it"
    if shared not in TIMEZONES:  # The installer refuses old names, such as US/Eastern.
        return Difference("time zone", message, f"After the installation, run {command}.", f"Run {command}.")
    setting = f"`timezone: {shared}` in its options or its server type"
    first = f"Change “Time zone” on the page Settings, or set {setting}."
    return Difference("time zone", message, first, f"Run {command}, and set {setting}.")


def _in_profile(subject: str, name: str, message: str, setting: str) -> Difference:
    """Return a difference that ends with `setting` in the host's profile."""
    advice = f"Put {setting} into its profile, as `provd manual profile` shows"
    return Difference(subject, message, f"{advice}.", f"{advice}, and run `provd host apply-profile {name}`.")
