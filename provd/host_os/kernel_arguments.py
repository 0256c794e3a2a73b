"""Writes the kernel arguments of a profile, and those that a rebuild restores, each into a file of its own.

GRUB reads these files. proxmox-boot-tool reads /etc/kernel/cmdline, which has everybody's arguments in one
line. So a comment in each file says which of them came with it.
"""

import re
from collections.abc import Sequence

from provd.domain.provisioning.drift import Drift
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.drift import differs, interrupted
from provd.host_os.scripts import Run, read_script, run_script

PROFILE_FILE = "etc/default/grub.d/provd-profile.cfg"
_RESTORED_FILE = "etc/default/grub.d/provd-old.cfg"
_OF_PROFILE = "Profile in provd"
_ADDED = "Added by provd"

# $1 is the file, $2 the comment to write, and $3 matches the comments of the same author.
_READ = """\
set -f
grub="$r/$1" comment="$2" cmdline="$r/etc/kernel/cmdline"
before="$(sed -nE "s/^# ($3): //p" "$grub" 2>/dev/null)"
shift 3
in_grub= in_cmdline=
[ -z "$before" ] || in_grub="$(sed -n 's/^GRUB_CMDLINE_LINUX_DEFAULT="$[A-Z_]* \\(.*\\)"$/\\1/p' "$grub")"
[ ! -f "$cmdline" ] || in_cmdline="$(head -n 1 "$cmdline")" || exit
has() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac; }
missing=
for word; do [ ! -f "$cmdline" ] || has "$in_cmdline" "$word" || missing="$missing $word"; done
"""

# The installer keeps its arguments in a file of its own, where they would outlast a change of the profile.
_TAKE_OVER = f"""\
until_done kernel
if [ $# != 0 ] && [ -z "$before" ] && [ -f "$grub" ]; then
    cat "$grub" >>"$r/{_RESTORED_FILE}" && rm "$grub" || exit
fi
file="$r/etc/default/grub.d/installer.cfg"
installed="$(sed -n 's/^GRUB_CMDLINE_LINUX="\\([^"]*\\)"$/\\1/p' "$file" 2>/dev/null)"
taken= kept=
for word in $installed; do
    if has "$*" "$word"; then taken="$taken $word"; else kept="$kept $word"; fi
done
if [ -n "$taken" ]; then
    kept="${{kept# }}" awk -F '"' -v OFS='"' \\
        '/^GRUB_CMDLINE_LINUX=/ && NF == 3 {{ $2 = ENVIRON["kept"] }} 1' \\
        "$file" >"$file.provd-new" && put "$file" || exit
fi
"""

# Each word in $before and $taken leaves the line once, from its end: the owner may have written it too.
# Until the reboot, a configuration backup must know that a removed argument was not the owner's.
_WRITE = """\
until_done kernel
running="$(cat "$r/proc/cmdline")" || exit
for word in $before; do
    ! has "$*" "$word" && has "$running" "$word" || continue
    echo "$word" >>"$r/run/provd-dropped-arguments"
    restart_wanted "the removal of the kernel argument $word"
done
for word; do has "$running" "$word" || restart_wanted "the kernel argument $word"; done
if [ -f "$cmdline" ] && { [ "$before" != "$*" ] || [ -n "$missing" ]; }; then
    awk -v ours="$(echo $before $taken)" -v added="$*" '
        BEGIN { split(ours, words, " "); for (i in words) drop[words[i]]++ }
        NR == 1 {
            line = added
            for (i = NF; i > 0; i--) if (drop[$i]-- <= 0) line = $i (line == "" ? "" : " ") line
            $0 = line
        }
        { print }' "$cmdline" >"$cmdline.provd-new" && put "$cmdline" || exit
fi
if [ $# = 0 ]; then
    [ -z "$before" ] || { note_change && rm "$grub"; } || exit
elif [ "$before" != "$*" ] || [ "$in_grub" != "$*" ]; then
    mkdir -p "${grub%/*}"
    printf '# %s: %s\\nGRUB_CMDLINE_LINUX_DEFAULT="$GRUB_CMDLINE_LINUX_DEFAULT %s"\\n' "$comment" "$*" "$*" \\
        >"$grub.provd-new" && put "$grub" || exit
fi
[ -n "$changed" ] || exit 0
update-grub >&2 || exit
[ ! -s "$r/etc/kernel/proxmox-boot-uuids" ] || proxmox-boot-tool refresh >&2 || exit
echo "${*:-removed${before:+ $before}}"
"""


def _profile_comments(has_restored: bool) -> str:
    """Return the pattern for a profile's comment. See `Host.has_restored_arguments`."""
    return _OF_PROFILE if has_restored else f"{_OF_PROFILE}|{_ADDED}"


async def apply(run: Run, arguments: Sequence[str], has_restored: bool = False) -> str:
    """Replace the arguments of the last profile, and return what has changed. Raises `ProfileFailed`."""
    file = (PROFILE_FILE, _OF_PROFILE, _profile_comments(has_restored))
    return await run_script(run, _READ + _TAKE_OVER + _WRITE, *file, *arguments)


async def drift(run: Run, arguments: Sequence[str], has_restored: bool = False) -> list[Drift]:
    """Return what `apply` would change. Raises `ProfileFailed`."""
    file = (PROFILE_FILE, _OF_PROFILE, _profile_comments(has_restored))
    script = _READ + """printf '%s\\n' "$missing" "$in_cmdline" "$in_grub\""""
    missing, line, in_grub = (await read_script(run, script, *file, *arguments)).split("\n", 2)
    if found := differs("kernel arguments", in_grub.split(), arguments):
        return found
    if missing:
        return differs("/etc/kernel/cmdline", [line], [line + missing])
    return await interrupted(run, "kernel arguments", "kernel")


async def restore(run: Run, arguments: Sequence[str]) -> None:
    """Give a new system the owner's arguments of the old one. Raises `ProfileFailed`."""
    await run_script(run, f'{_READ}taken="$*"\n{_WRITE}', _RESTORED_FILE, _ADDED, _ADDED, *arguments)


def written_by_profile(system: SystemFiles, has_restored: bool) -> Sequence[str]:
    """Return the arguments that a saved system has in its boot loader because of a profile."""
    comments = re.findall(rf"(?m)^# (?:{_profile_comments(has_restored)}): (.*)", system.read(PROFILE_FILE))
    return " ".join(comments).split()
