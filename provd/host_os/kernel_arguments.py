"""Writes the kernel arguments of a profile, and those that a rebuild restores, each into a file of its own.

GRUB reads these files. proxmox-boot-tool reads /etc/kernel/cmdline, which has everybody's arguments in one
line. So a comment in each file says which of them came with it.
"""

import re
from collections.abc import Collection, Sequence

from attrs import frozen

from provd.domain.provisioning.drift import Drift
from provd.host_os.drift import differs, in_one_line, interrupted
from provd.host_os.scripts import Run, read_script, run_script

PROFILE_FILE = "etc/default/grub.d/provd-profile.cfg"
_RESTORED_FILE = "etc/default/grub.d/provd-old.cfg"
_OF_PROFILE = "Profile in provd"
_ADDED = "Added by provd"

GRUB_ARGUMENTS = """\
grub_arguments() (
    for file in "$r/etc/default/grub" "$r"/etc/default/grub.d/*.cfg; do
        [ ! -f "$file" ] || . "$file" >&2 || :
    done
    set -f
    echo $GRUB_CMDLINE_LINUX $GRUB_CMDLINE_LINUX_DEFAULT
)
"""
"""A shell function that prints what `update-grub` would give the kernel. GRUB's settings are shell code."""

_READ = f"""\
{GRUB_ARGUMENTS}in_grub=-
! grep -q BOOT_IMAGE= "$r/proc/cmdline" || in_grub="$(grub_arguments)" || exit
in_cmdline=-
[ ! -f "$r/etc/kernel/cmdline" ] || in_cmdline="$(head -n 1 "$r/etc/kernel/cmdline")" || exit
printf '%s\\n' "$in_grub" "$in_cmdline"
[ ! -f "$r/{PROFILE_FILE}" ] || cat "$r/{PROFILE_FILE}"
"""

_BEGIN = """\
until_done kernel
set -f
cmdline="$r/etc/kernel/cmdline"
has() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac; }
lines() {
    printf '# %s: %s\\nGRUB_CMDLINE_LINUX_DEFAULT="$GRUB_CMDLINE_LINUX_DEFAULT %s"\\n' "$1" "$2" "$2"
}
"""

# $1 are the last profile's arguments, and $2 the owner's in the same file. The installer keeps its own in
# another file, where they would outlast a change of the profile.
_FOR_PROFILE = f"""\
grub="$r/{PROFILE_FILE}" comment='{_OF_PROFILE}' before="$1" owners="$2"
shift 2
[ -z "$owners" ] || grep -qsxF "# {_ADDED}: $owners" "$r/{_RESTORED_FILE}" ||
    lines '{_ADDED}' "$owners" >>"$r/{_RESTORED_FILE}" || exit
file="$r/etc/default/grub.d/installer.cfg"
taken= kept=
for word in $(sed -n 's/^GRUB_CMDLINE_LINUX="\\([^"]*\\)"$/\\1/p' "$file" 2>/dev/null); do
    if has "$*" "$word"; then taken="$taken $word"; else kept="$kept $word"; fi
done
if [ -n "$taken" ]; then
    kept="${{kept# }}" awk -F '"' -v OFS='"' \\
        '/^GRUB_CMDLINE_LINUX=/ && NF == 3 {{ $2 = ENVIRON["kept"] }} 1' \\
        "$file" >"$file.provd-new" && put "$file" || exit
fi
"""
_FOR_RESTORE = f"""\
grub="$r/{_RESTORED_FILE}" comment='{_ADDED}' taken=
before="$(sed -n "s/^# $comment: //p" "$grub" 2>/dev/null | paste -s -d ' ' -)"
[ -n "$before" ] || taken="$*"
"""

# Each word in $before and $taken leaves the line once, from its end: the owner may have written it too.
# Until the reboot, a configuration backup must know that a removed argument was not the owner's.
_WRITE = """\
running="$(cat "$r/proc/cmdline")" || exit
for word in $before; do
    ! has "$*" "$word" && has "$running" "$word" || continue
    echo "$word" >>"$r/run/provd-dropped-arguments"
    restart_wanted "the removal of the kernel argument $word"
done
for word; do has "$running" "$word" || restart_wanted "the kernel argument $word"; done
if [ -f "$cmdline" ]; then
    awk -v ours="$before $taken" -v added="$*" '
        BEGIN { split(ours, words, " "); for (i in words) drop[words[i]]++ }
        NR == 1 {
            line = added
            for (i = NF; i > 0; i--) if (drop[$i]-- <= 0) line = $i (line == "" ? "" : " ") line
            $0 = line
        }
        { print }' "$cmdline" >"$cmdline.provd-new" && put "$cmdline" || exit
fi
if [ $# != 0 ]; then
    mkdir -p "${grub%/*}" && lines "$comment" "$*" >"$grub.provd-new" && put "$grub" || exit
elif [ -e "$grub" ]; then
    note_change && rm "$grub" || exit
fi
[ -n "$changed" ] || exit 0
update-grub >&2 || exit
[ ! -s "$r/etc/kernel/proxmox-boot-uuids" ] || proxmox-boot-tool refresh >&2 || exit
"""


@frozen(kw_only=True)
class _Present:
    """The kernel arguments that a node has for its next boot."""

    of_profile: Sequence[str]
    of_owner: Sequence[str]
    """The others in the profile's file."""
    in_grub: str | None
    """None: the node does not boot by GRUB."""
    in_cmdline: str | None
    """None: it has no /etc/kernel/cmdline."""


def written_by_profile(text: str, recorded: Collection[str]) -> list[str]:
    """Return the arguments in the profile's file that a profile has written.

    Before 0.12.0, a rebuild restored the owner's into that file. So in one with the comment of that time,
    only those count that provd has `recorded` for a profile.
    """
    words = _words_in(text)
    if comment := re.search(rf"(?m)^# {_OF_PROFILE}: (.*)", text):
        return [word for word in words if word in comment[1].split()]
    return [word for word in words if word in recorded]


def _words_in(text: str) -> list[str]:
    return " ".join(re.findall(r'(?m)^GRUB_CMDLINE_LINUX_DEFAULT="\$[A-Z_]* (.*)"$', text)).split()


async def _read(run: Run, known: Collection[str]) -> _Present:
    in_grub, in_cmdline, text = (await read_script(run, _READ)).split("\n", 2)
    of_profile = written_by_profile(text, known)
    return _Present(
        of_profile=of_profile,
        of_owner=[word for word in _words_in(text) if word not in of_profile],
        in_grub=None if in_grub == "-" else in_grub,
        in_cmdline=None if in_cmdline == "-" else in_cmdline,
    )


async def _changes(run: Run, present: _Present, arguments: Sequence[str]) -> list[Drift]:
    if found := differs("kernel arguments", present.of_profile, arguments):
        return found
    line = present.in_cmdline
    if line is not None and (missing := [word for word in arguments if word not in line.split()]):
        return differs("/etc/kernel/cmdline", [line], [" ".join([line, *missing])])
    return await interrupted(run, "kernel arguments", "kernel")


async def apply(run: Run, arguments: Sequence[str], recorded: Collection[str] = ()) -> str:
    """Replace the arguments of the last profile, and return what has changed. Raises `ProfileFailed`.

    provd records the result, and `recorded` has its words from earlier runs.
    """
    present = await _read(run, {*recorded, *arguments})
    if not await _changes(run, present, arguments):
        return ""
    before = " ".join(present.of_profile)
    await run_script(run, _BEGIN + _FOR_PROFILE + _WRITE, before, " ".join(present.of_owner), *arguments)
    return " ".join(arguments) or f"removed {before}".strip()


async def drift(run: Run, arguments: Sequence[str], recorded: Collection[str] = ()) -> list[Drift]:
    """Return what `apply` would change, or else what it has not achieved. Raises `ProfileFailed`."""
    present = await _read(run, {*recorded, *arguments})
    if found := await _changes(run, present, arguments):
        return found
    if present.in_grub is None:
        return []
    lost = [word for word in arguments if word not in present.in_grub.split()]
    obstacle = f"a file that GRUB reads after /{PROFILE_FILE} drops them. Correct it, and run `update-grub`"
    return [Drift("kernel arguments of GRUB", "", in_one_line(lost), obstacle)] if lost else []


async def restore(run: Run, arguments: Sequence[str]) -> None:
    """Give a new system the owner's arguments of the old one. Raises `ProfileFailed`."""
    await run_script(run, _BEGIN + _FOR_RESTORE + _WRITE, *arguments)
