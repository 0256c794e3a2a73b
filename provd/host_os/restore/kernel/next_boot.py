"""Keeps a new system from losing the driver or the name of a network card at its next start."""

import re
from collections.abc import Collection, Sequence
from typing import Self

from attrs import evolve, frozen

from provd.domain.errors import ProfileFailed
from provd.host_os.config_backup import paths, transfer
from provd.host_os.config_backup.collect import Detail, read_settings
from provd.host_os.config_backup.paths import Topic
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.config_backup.tar import Files, encode
from provd.host_os.restore import network
from provd.host_os.restore.kernel import drivers
from provd.host_os.restore.plan import BESIDE
from provd.host_os.restore.preview import shown
from provd.host_os.scripts import Run, run_script

_READ = """\
connected_cards >"$d/cards"
[ ! -s "$d/cards" ] || {
    next_kernel >"$d/next-kernel"
    cat proc/sys/kernel/osrelease >"$d/kernel"
    ls -d etc/modprobe.d/*.conf usr/local/lib/modprobe.d/*.conf etc/default/grub etc/default/grub.d/*.cfg \\
        etc/kernel/cmdline >"$d/settings"
} 2>/dev/null
"""
_BUILD_INITRD = "update-initramfs -u -k all >&2\n"
_SET_ASIDE = f"""\
for file; do mv -f "$r/$file" "$r/$file{BESIDE}" || exit; done
{_BUILD_INITRD}"""
_WRITE_MENUS = """\
update-grub >&2 || exit
[ ! -s "$r/etc/kernel/proxmox-boot-uuids" ] || proxmox-boot-tool refresh >&2
"""
_KERNELS = 'echo "$(next_kernel) $(cat "$r/proc/sys/kernel/osrelease")"'
MOST_CHANGES = 3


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
    """Take back what would cost a connected card its driver. Returns what it did.

    It looks again after each change. Raises `ProfileFailed`, also if the changes have not helped.
    """
    done: list[str] = []
    while change := await _take_back(run):
        if change in done or len(done) == MOST_CHANGES:
            raise ProfileFailed(f"a network card would still have no driver after a restart: {change}")
        done.append(change)
    return "; ".join(done)


async def _take_back(run: Run) -> str:
    new = Settings(await transfer.read_facts(run, drivers.FUNCTIONS + _READ))
    cards = [Card.from_row(*row) for row in new.rows("provd/cards", 4)]
    if not cards:
        return ""
    new = Settings({**new.entries, **await transfer.fetch(run, new.lines("provd/settings"))})
    running, following = (new.read(f"provd/{fact}").strip() for fact in ("kernel", "next-kernel"))
    if (undriven := [one.name for one in cards if not one.modules]) and following not in ("", running):
        await drivers.pin(run, running)
        return f"the kernel {following} has no driver for {shown(undriven)}, so provd has pinned {running}"
    files = {path: new.read(path) for path in new.files if "/modprobe.d/" in path}
    loaders = {path: one for path, one in new.files.items() if path not in files}
    lines = (line for path in loaders for line in new.lines(path))
    settings = files | {word: word for line in lines for word in re.findall(r"[^\s\"']+", line)}
    if not (affected := {one.name: names for one in cards if (names := one.objections(settings))}):
        return ""
    wrong = {name for names in affected.values() for name in names}
    if aside := sorted(wrong & files.keys()):
        await run_script(run, _SET_ASIDE, *aside)
    if words := wrong - files.keys():
        await _drop_arguments(run, loaders, words)
    names = shown(f"/{name}" if name in files else name for name in sorted(wrong))
    return f"{shown(affected)} would have no driver after a restart, so provd has turned off {names}"


async def _drop_arguments(run: Run, files: Files, words: Collection[str]) -> None:
    pattern = re.compile(rf" ?(?<![^\s\"'])(?:{'|'.join(map(re.escape, words))})(?![^\s\"'])")
    having = {path: one for path, one in files.items() if pattern.search(one.text)}
    await transfer.upload(
        run, {path: evolve(one, content=encode(pattern.sub("", one.text))) for path, one in having.items()}
    )
    await run_script(run, _WRITE_MENUS)


async def keep_names(run: Run) -> None:
    """Another kernel can give the cards other names, so pin them first. Raises `ProfileFailed`."""
    if len(set((await run_script(run, drivers.FUNCTIONS + _KERNELS)).split())) < 2:
        return
    new = await read_settings(run, Detail.FILES)
    own = {path: one for path, one in new.files.items() if paths.topic_of(path) is Topic.CARDS}
    used = {mac: name for mac, name in network.cards(new).items() if name in network.used_cards(new)}
    if links := {path: one for path, one in network.link_files(used, own).items() if own.get(path) != one}:
        await transfer.upload(run, links)
        await run_script(run, _BUILD_INITRD)
