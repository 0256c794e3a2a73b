"""Recognizes the machine of a host by what its firmware and disks report.

A MAC address is public and moves with its NIC; UUID and serial numbers belong to the machine. Many mainboards
have none, or the same placeholder as thousands of others. Placeholders neither match nor differ.
"""

import hashlib
import re
from collections.abc import Iterable
from enum import StrEnum
from uuid import UUID

from attrs import evolve, frozen

from provd.domain.baremetal.hardware import Disk, Link
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.domain.lifecycle import ANSWERED, BOOTS, Boots, State
from provd.domain.text.untrusted_json import one_line

LONGEST_SERIAL = 128

_UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_PLACEHOLDER_UUIDS = frozenset(
    {
        "00020003-0004-0005-0006-000700080009",
        "12345678-1234-5678-90ab-cddeefaabbcc",
        "01234567-8910-1112-1314-151617181920",
    }
)
"""UUIDs that thousands of mainboards share, as `_in_one_order` returns them."""

_PLACEHOLDER_SERIALS = frozenset(
    {
        "tobefilledbyoem",
        "defaultstring",
        "notspecified",
        "notapplicable",
        "notavailable",
        "notsettable",
        "none",
        "null",
        "unknown",
        "invalid",
        "empty",
        "standard",
        "systemname",
        "systemproductname",
    }
)
"""Texts that mainboards report in place of a serial number, as `_plain` returns them."""
_PLACEHOLDER_NAMES = _PLACEHOLDER_SERIALS | {"", "oem", "systemmanufacturer"}
_GARBLED = re.compile(r"%[89A-F][0-9A-F]|\ufffd")
"""What is left of a byte that is not text. iPXE sends 0xFF, as in unset DMI fields, as `%FFFFFFFF`."""
LONGEST_MODEL = 48
_DIGITS = "0123456789" * 2


def real_uuid(text: str) -> str | None:
    """Return a system UUID in lower case, or None if it is malformed or a placeholder."""
    uuid = text.strip().lower()
    if _UUID.fullmatch(uuid) is None or len(set(uuid) - {"-"}) <= 2:
        return None
    return None if _in_one_order(uuid) in _PLACEHOLDER_UUIDS else uuid


def _in_one_order(uuid: str) -> str:
    """Return one form of the UUID for both byte orders of its first three fields.

    Firmware, iPXE and Linux disagree about that order.
    """
    return min(uuid, str(UUID(bytes_le=UUID(uuid).bytes)))


def real_serials(texts: Iterable[str]) -> tuple[str, ...]:
    """Return the serial numbers among `texts`, without placeholders and duplicates."""
    return tuple(dict.fromkeys(text.strip() for text in texts if _is_serial(_plain(text))))


def model_name(manufacturer: str, product: str) -> str:
    """Join the untrusted names that a machine reports to one short line, except meaningless ones."""
    manufacturer, product = (
        ""
        if _plain(text) in _PLACEHOLDER_NAMES or _GARBLED.search(text)
        else one_line(" ".join(text.split()), LONGEST_MODEL)
        for text in (manufacturer, product)
    )
    is_repeated = product.lower().startswith(manufacturer.lower())
    return product if is_repeated else f"{manufacturer} {product}".strip()


def _plain(serial: str) -> str:
    """Return the serial number in lower case, with only its letters and digits."""
    return re.sub(r"[^0-9a-z]", "", serial.lower())


def _is_serial(plain: str) -> bool:
    """Whether a normalized text is a real serial number, and neither too short nor a placeholder."""
    return not (
        len(plain) < 4
        or len(set(plain)) == 1
        or plain in _DIGITS
        or plain in _PLACEHOLDER_SERIALS
        or plain.endswith("serialnumber")
    )


@frozen(kw_only=True)
class Identity:
    """A machine as it describes itself: untrusted text, without placeholders."""

    uuid: str = ""
    serials: tuple[str, ...] = ()
    """The serial numbers of system, mainboard and chassis: labels show any of them."""
    product: str = ""
    links: tuple[Link, ...] = ()
    disks: tuple[Disk, ...] = ()
    """Its disks, which are known after an installation."""

    @property
    def key(self) -> str:
        """A short hash of this identity, so that an operator confirms the machine that was shown.

        NICs count only without a serial number: the live system and the installer name them differently.
        Of texts, only letters and digits count: the live system drops quotes and what is not ASCII.
        """
        serials = tuple(map(_plain, self.serials))
        text = repr((self.uuid, serials, _plain(self.product), () if serials else self.links))
        return hashlib.sha256(text.encode()).hexdigest()[:12]

    @property
    def labels(self) -> frozenset[str]:
        """Its UUID and serial numbers, each in the one spelling in which provd compares them."""
        uuids = [f"UUID {_in_one_order(self.uuid)}"] if self.uuid else []
        return frozenset([*uuids, *map(_plain, self.serials)])

    def has(self, mac: Mac) -> bool:
        """Whether one of the machine's NICs has this MAC address."""
        return any(link.mac == mac for link in self.links)

    @property
    def described(self) -> str:
        """Model, serial numbers and UUID, like `NUC11TNHi5, serial G6TN1234, UUID 1111…`."""
        serials = f"serial {' / '.join(self.serials)}" if self.serials else "no serial number"
        uuid = f"UUID {self.uuid}" if self.uuid else "no UUID"
        return ", ".join([self.product or "unknown model", serials, uuid])


def parse_label(text: str) -> Identity:
    """Parse a serial number or UUID from a machine's label or firmware setup into an identity.

    Raises `Invalid` for a placeholder, and for text that is too long or not printable.
    """
    label = text.strip()
    if len(label) > LONGEST_SERIAL or not label.isprintable():
        raise Invalid(f"must be a serial number or UUID of at most {LONGEST_SERIAL} characters", "serial")
    if uuid := real_uuid(label):
        return Identity(uuid=uuid)
    serials = () if _UUID.fullmatch(label.lower()) else real_serials([label])
    if not serials:
        raise Invalid(f"{label!r} is a placeholder that many machines share, not a serial number", "serial")
    return Identity(serials=serials)


def best_label(*texts: str) -> str:
    """Return the first serial number among `texts`, else the first UUID. Empty if there is none."""
    uuids = filter(None, map(real_uuid, texts))
    serials = real_serials(text for text in texts if _UUID.fullmatch(text.strip().lower()) is None)
    return next(iter((*serials, *uuids)), "")[:LONGEST_SERIAL]


class Match(StrEnum):
    SAME = "same"
    OTHER = "other"
    UNCLEAR = "unclear"
    """There is nothing to compare."""


def compare(known: Identity | None, seen: Identity) -> Match:
    """Decide whether `seen` is the machine `known`, another one, or unclear.

    Another UUID or serial number means another machine; other disks or NICs do not. For a match, the best
    known evidence must be repeated: serial numbers, then the UUID, which each PXE boot broadcasts, then a
    disk.
    """
    if known is None:
        return Match.UNCLEAR
    if known.uuid and seen.uuid and _in_one_order(known.uuid) != _in_one_order(seen.uuid):
        return Match.OTHER
    known_serials = set(map(_plain, known.serials))
    seen_serials = set(map(_plain, seen.serials))
    # Machines of one model can share the serial number of a part, so a common one outweighs no other.
    if known_serials - seen_serials and seen_serials - known_serials:
        return Match.OTHER
    if known_serials:
        repeated = known_serials <= seen_serials or bool(seen_serials and known.uuid and seen.uuid)
    elif known.uuid:
        repeated = bool(seen.uuid)
    else:
        repeated = bool(_disk_serials(known) & _disk_serials(seen))
    return Match.SAME if repeated else Match.UNCLEAR


def _disk_serials(identity: Identity) -> set[str]:
    return set(real_serials(disk.serial for disk in identity.disks))


class Question(StrEnum):
    """What provd asks an operator about a machine."""

    OTHER = "other"
    """Not the known machine. It got no answer file, so nothing was erased."""
    NEW = "new"
    """A machine that is not confirmed. provd installs it, but it does not join the cluster yet."""


@frozen(kw_only=True)
class HostIdentity:
    """What provd knows about the machine of a host."""

    known: Identity | None = None
    confirmed: bool = False
    """An operator has confirmed `known`, or entered it."""
    undecided: Identity | None = None
    """The last machine that was inspected or requested the answer file, unless it is the confirmed one."""
    trusts_first: bool = False
    """In this rebuild, the machine that gets the answer file needs no confirmation."""

    @property
    def established(self) -> bool:
        """Whether the last machine is the confirmed one, or is trusted for this rebuild."""
        return self.confirmed if self.undecided is None else self.trusts_first

    def is_confirmed_as(self, label: Identity) -> bool:
        """Whether the known machine is confirmed and has the serial number or UUID of `label`."""
        return self.confirmed and self.known is not None and not label.labels.isdisjoint(self.known.labels)

    def before_rebuild(self, running: Identity | None, *, trust_first: bool = False) -> HostIdentity:
        """Return the record at the start of a rebuild, without an undecided machine.

        `running` is the machine of the node that is rebuilt, as its system reports it. It becomes the
        confirmed one if it matches the known machine, or if the match is unclear and none is confirmed.
        """
        match = compare(self.known, running) if running is not None else Match.OTHER
        if match is Match.SAME or (match is Match.UNCLEAR and not self.confirmed):
            return HostIdentity(known=running, confirmed=True, trusts_first=trust_first)
        return evolve(self, undecided=None, trusts_first=trust_first)

    def after_inspection(self, machine: Identity) -> HostIdentity:
        """Return the record after the live system has reported `machine`, before its installation.

        A machine that will need a confirmation becomes undecided, if it has a serial number: only that binds
        an early confirmation to it, because each PXE boot broadcasts the UUID.
        """
        match = compare(self.known, machine)
        is_established = self.trusts_first or (self.confirmed and match is Match.SAME)
        if is_established or match is Match.OTHER or not machine.serials:
            return self
        return evolve(self, undecided=machine)

    def after_request(self, machine: Identity, *, is_confirmed_early: bool = False) -> HostIdentity:
        """Return the record after `machine` has requested the answer file.

        The machine is undecided unless it matches the confirmed one. With `is_confirmed_early`, the
        confirmation was for the machine of this operation's inspection, and another key ends it.
        """
        if is_confirmed_early and self.known is not None and self.known.key != machine.key:
            return evolve(self, confirmed=False, undecided=machine)
        if self.confirmed and compare(self.known, machine) is Match.SAME:
            return HostIdentity(known=machine, confirmed=True)
        return evolve(self, undecided=machine)

    def after_second_machine(self) -> HostIdentity:
        """Return the record after a second machine has requested the answer file that the first one got.

        Either could be the host, so the first one loses its trust and needs a confirmation.
        """
        if self.undecided is not None:
            return evolve(self, trusts_first=False)
        return HostIdentity(known=self.known, undecided=self.known)

    def after_installation(self, disks: tuple[Disk, ...]) -> HostIdentity:
        """Return the record with the disks from the installer's report added to the installed machine."""
        if self.undecided is not None:
            return self.after_request(evolve(self.undecided, disks=disks))
        return evolve(self, known=evolve(self.known, disks=disks)) if self.known is not None else self

    def after_success(self) -> HostIdentity:
        """Return the record after a successful rebuild: an undecided machine becomes known, not confirmed."""
        return self if self.undecided is None else HostIdentity(known=self.undecided)

    def question(self, state: State, *, must_confirm: bool) -> Question | None:
        """Return what an operator has to decide about the machine while the host is in `state`, or None."""
        if self.undecided is None:
            return None
        if BOOTS[state] is Boots.INSTALLER and compare(self.known, self.undecided) is Match.OTHER:
            return Question.OTHER
        is_installing = state is State.PXE_BOOTED or state in ANSWERED
        return Question.NEW if must_confirm and not self.established and is_installing else None
