"""Keeps a new system from losing the driver of a network card at its next start."""

import re
from collections.abc import Sequence
from typing import Self

from attrs import frozen

from provd.profile import scripts
from provd.profile.restore import software, transfer
from provd.profile.restore.forecast import shown
from provd.profile.restore.kernel import drivers
from provd.profile.restore.plan import BESIDE
from provd.profile.restore.settings import Settings
from provd.profile.scripts import Run, run_script

_READ = """\
connected_cards >"$d/cards"
[ ! -s "$d/cards" ] || {
    next_kernel >"$d/next-kernel"
    cat proc/sys/kernel/osrelease >"$d/kernel"
    cat proc/cmdline >"$d/cmdline"
    ls -d etc/modprobe.d/*.conf etc/default/grub etc/default/grub.d/*.cfg etc/kernel/cmdline >"$d/settings"
} 2>/dev/null
"""
_SET_ASIDE = f"""\
for file; do mv -f "$r/$file" "$r/$file{BESIDE}" || exit; done
update-initramfs -u -k all >&2
"""


@frozen
class Card:
    name: str
    device: str
    """Like 10ec:8125."""
    modules: frozenset[str]
    """Those of the next kernel that can drive it."""
    absent: frozenset[str]
    """Those that an `alias` puts in their place, although that kernel does not have them."""

    @classmethod
    def from_row(cls, name: str, device: str, modules: str, absent: str) -> Self:
        """From a line of `connected_cards`."""
        return cls(name, device, drivers.module_names(modules), drivers.module_names(absent))

    def objections(self, settings: dict[str, str]) -> Sequence[str]:
        """The names of the texts that leave it without a driver."""
        blocked = {name: drivers.blacklisted(text) for name, text in settings.items()}
        is_blocked = self.modules <= frozenset().union(*blocked.values())
        aliases = (rf"|^\s*alias\s+\S+\s+{re.escape(one).replace('_', '[_-]')}\s*$" for one in self.absent)
        taken = re.compile(rf"(?mi)^[^#\n]*vfio.pci.*ids=\S*{re.escape(self.device)}{''.join(aliases)}")
        return [
            name
            for name, text in settings.items()
            if taken.search(text) or (is_blocked and blocked[name] & self.modules)
        ]


async def keep_cards(run: Run) -> str:
    """Take back what would cost a connected card its driver. Returns what it did. Raises `ProfileFailed`."""
    new = Settings(await transfer.read_facts(run, drivers.FUNCTIONS + _READ))
    cards = [Card.from_row(*row) for row in new.rows("provd/cards", 4)]
    if not cards:
        return ""
    new, done = Settings({**new.entries, **await transfer.fetch(run, new.lines("provd/settings"))}), []
    running, following = (new.read(f"provd/{fact}").strip() for fact in ("kernel", "next-kernel"))
    if (undriven := [one.name for one in cards if not one.modules]) and following not in ("", running):
        await drivers.pin(run, running)
        done.append(
            f"the kernel {following} has no driver for {shown(undriven)}, so provd has pinned {running}"
        )
    files = {path: new.read(path) for path in new.files if re.fullmatch(r"etc/modprobe\.d/[^/]+\.conf", path)}
    arguments = software.kernel_arguments(new)
    settings = files | {word: word for word in arguments}
    if affected := {one.name: names for one in cards if (names := one.objections(settings))}:
        wrong = {name for names in affected.values() for name in names}
        if aside := sorted(wrong & files.keys()):
            await run_script(run, _SET_ASIDE, *aside)
        if wrong - files.keys():
            await run_script(run, scripts.KERNEL, *(word for word in arguments if word not in wrong))
        names = shown(f"/{name}" if name in files else name for name in sorted(wrong))
        done.append(
            f"{shown(affected)} would have no driver after a restart, so provd has turned off {names}"
        )
    return "; ".join(done)
