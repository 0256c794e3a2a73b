"""Keeps a new system from losing the driver or the name of a NIC at its next boot."""

import re
from collections.abc import Collection, Sequence
from typing import Self

from attrs import evolve, frozen

from provd.domain.errors import ProfileFailed
from provd.host_os.config_backup import transfer
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry, Files, encode
from provd.host_os.restore import network
from provd.host_os.restore.kernel import drivers
from provd.host_os.restore.plan import OLD_SUFFIX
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
for file; do mv -f "$r/$file" "$r/$file{OLD_SUFFIX}" || exit; done
{_BUILD_INITRD}"""
_WRITE_MENUS = """\
update-grub >&2 || exit
[ ! -s "$r/etc/kernel/proxmox-boot-uuids" ] || proxmox-boot-tool refresh >&2
"""
_KERNELS = 'echo "$(next_kernel) $(cat "$r/proc/sys/kernel/osrelease")"'
MOST_CHANGES = 3

_HOOK = "etc/initramfs-tools/hooks/provd-link-files"
_OUTDATED = "$r/run/provd-initramfs-wanted"
_READ_NAMES = f"""\
fixed_cards >"$d/cards"
for file in {_HOOK} etc/systemd/network/*.link usr/local/lib/systemd/network/*.link; do
    [ ! -e "$file" ] || echo "$file"
done >"$d/pins"
"""
_COPY_LINK_FILES = """\
#!/bin/sh
# Written by provd. Without the link files, the initrd could give one network card the pinned name of another.
[ "$1" != prereqs ] || exit 0
directory=/usr/local/lib/systemd/network
for file in "$directory"/*.link; do
    [ ! -e "$file" ] || { mkdir -p "$DESTDIR$directory" && cp "$file" "$DESTDIR$directory"; } || exit
done
"""


@frozen
class ConnectedNic:
    """A connected NIC, and the modules that could drive it after the next boot."""

    name: str
    device: str
    """Its vendor and device ID, like 10ec:8125."""
    modules: frozenset[str]
    """The modules of the next kernel that can drive it."""
    absent: frozenset[str]
    """The modules that an `alias` puts in their place, although that kernel does not have them."""

    @classmethod
    def from_row(cls, name: str, device: str, modules: str, absent: str) -> Self:
        """Build it from the columns of a line that the shell function `connected_cards` prints."""
        return cls(name, device, drivers.module_names(modules), drivers.module_names(absent))

    def objections(self, settings: dict[str, str]) -> Sequence[str]:
        """Return the names of the modprobe files and kernel arguments that leave this NIC without a driver.

        `settings` has their texts by name. They can blacklist its modules, give it to vfio-pci, or alias a
        missing module.
        """
        blocked = {name: drivers.blacklisted(text) for name, text in settings.items()}
        is_blocked = self.modules <= frozenset().union(*blocked.values())
        aliases = (
            rf"|^\s*alias\s+\S+\s+{re.escape(module).replace('_', '[_-]')}\s*$" for module in self.absent
        )
        taken = re.compile(rf"(?mi)^[^#\n]*vfio.pci.*ids=\S*{re.escape(self.device)}{''.join(aliases)}")
        return [
            name
            for name, text in settings.items()
            if taken.search(text) or (is_blocked and blocked[name] & self.modules)
        ]


async def keep_nic_drivers(run: Run) -> str:
    """Undo whatever would leave a connected NIC without a driver after a reboot, and return what it did.

    It pins the running kernel, or disables modprobe files and kernel arguments, and checks again after each
    change. Raises `ProfileFailed`, also if the changes have not helped.
    """
    done: list[str] = []
    while change := await _fix_missing_driver(run):
        if change in done or len(done) == MOST_CHANGES:
            raise ProfileFailed(f"a network card would still have no driver after a reboot: {change}")
        done.append(change)
    return "; ".join(done)


async def _fix_missing_driver(run: Run) -> str:
    """Make one change that keeps a driver for the connected NICs after a reboot, and describe it.

    It pins the running kernel if the next one lacks a driver. Otherwise it disables the modprobe files and
    kernel arguments that block one. Returns an empty text if there is nothing to change.
    """
    new = SystemFiles(await transfer.read_facts(run, drivers.FUNCTIONS + _READ))
    nics = [ConnectedNic.from_row(*row) for row in new.rows("provd/cards", 4)]
    if not nics:
        return ""
    new = SystemFiles({**new.entries, **await transfer.fetch(run, new.lines("provd/settings"))})
    running, following = (new.read(f"provd/{fact}").strip() for fact in ("kernel", "next-kernel"))
    if (undriven := [nic.name for nic in nics if not nic.modules]) and following not in ("", running):
        await drivers.pin(run, running)
        return f"the kernel {following} has no driver for {shown(undriven)}, so provd has pinned {running}"
    files = {path: new.read(path) for path in new.files if "/modprobe.d/" in path}
    loaders = {path: entry for path, entry in new.files.items() if path not in files}
    lines = (line for path in loaders for line in new.lines(path))
    settings = files | {word: word for line in lines for word in re.findall(r"[^\s\"']+", line)}
    if not (affected := {nic.name: names for nic in nics if (names := nic.objections(settings))}):
        return ""
    wrong = {name for names in affected.values() for name in names}
    if aside := sorted(wrong & files.keys()):
        await run_script(run, _SET_ASIDE, *aside)
    if words := wrong - files.keys():
        await _drop_arguments(run, loaders, words)
    names = shown(f"/{name}" if name in files else name for name in sorted(wrong))
    return f"{shown(affected)} would have no driver after a reboot, so provd has turned off {names}"


async def _drop_arguments(run: Run, files: Files, words: Collection[str]) -> None:
    """Remove kernel arguments `words` from the boot loader's `files` on the host, and rebuild its menus."""
    pattern = re.compile(rf" ?(?<![^\s\"'])(?:{'|'.join(map(re.escape, words))})(?![^\s\"'])")
    having = {path: entry for path, entry in files.items() if pattern.search(entry.text)}
    await transfer.upload(
        run,
        {path: evolve(entry, content=encode(pattern.sub("", entry.text))) for path, entry in having.items()},
    )
    await run_script(run, _WRITE_MENUS)


async def pin_nic_names(run: Run, *, is_new: bool) -> None:
    """Pin the names of the NICs with link files: another kernel or an added PCIe card can change them.

    A system that is not new only gets them if its next boot starts another kernel. Raises `ProfileFailed`.
    """
    if not is_new and len(set((await run_script(run, drivers.FUNCTIONS + _KERNELS)).split())) < 2:
        return
    system = SystemFiles(await transfer.read_facts(run, drivers.FUNCTIONS + _READ_NAMES))
    present = SystemFiles(await transfer.fetch(run, system.lines("provd/pins"))).files
    names = network.nic_names(system)
    wanted = dict(network.link_files(names, {path: present[path] for path in present.keys() - {_HOOK}}))
    if len(names) > 1:
        wanted[_HOOK] = evolve(Entry.of(_COPY_LINK_FILES), mode=0o755)
    missing = {path: entry for path, entry in wanted.items() if not entry.matches(present.get(path))}
    if missing and _HOOK in wanted:
        await run_script(run, f': >"{_OUTDATED}"')
    if missing:
        await transfer.upload(run, missing)
    if _HOOK in wanted:
        await run_script(run, f'[ ! -e "{_OUTDATED}" ] || {{ {_BUILD_INITRD.strip()} && rm "{_OUTDATED}"; }}')
