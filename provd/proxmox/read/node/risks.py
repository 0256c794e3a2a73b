"""Reads the risks of erasing a node that only the running node itself can tell."""

import re
from collections import defaultdict
from collections.abc import Mapping

from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.read.node.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

# One fact per line, with tabs between its fields. The last line proves that nothing is missing.
_READ = r"""
r="${PROVD_ROOT:-}" tab="$(printf '\t')"
say() { (IFS="$tab"; printf '%s\n' "$*"); }
source_of() { findmnt --noheadings --nofsroot --first-only --output SOURCE --target "$1"; }
key() {
    [ -f "$r$2" ] || return 0
    file="$(readlink -f "$r$2")"
    say key "$1" "${file#"$r"}" "$(source_of "$file")"
}
say root "$(source_of "$r/")"

[ -r "$r/etc/pve/corosync.conf" ] || is_standalone || { echo "/etc/pve cannot be read" >&2; exit 1; }
for file in "$r/etc/pve/nodes/$1"/qemu-server/*.conf "$r/etc/pve/nodes/$1"/lxc/*.conf; do
    [ ! -e "$file" ] || say guest "$(basename "$file" .conf)"
done

if [ -e "$r/sys/module/zfs" ]; then
    places="$(zfs get -H -t filesystem,volume -o name,value keylocation)" || exit
    printf '%s\n' "$places" | while IFS="$tab" read -r name place; do
        case "$place" in file://*) key "$name" "${place#file://}";; esac
    done
fi
if [ -e "$r/etc/crypttab" ]; then
    volumes="$(sed '/^[[:space:]]*#/d' "$r/etc/crypttab")" || exit
    printf '%s\n' "$volumes" | while read -r name _ place _; do
        case "$place" in /*) key "$name" "$place";; *) key "$name" "/etc/cryptsetup-keys.d/$name.key";; esac
    done
fi

if runs_ceph; then
    for kind in $(ceph_services); do say ceph "$kind"; done
    version="$(ceph --version)" || exit
    say version "$version"
    { apt-get indextargets --no-release-info --format "repository$tab\$(SITE)" || say apt_failed; } | sort -u
fi
say end
"""

_SHARED = re.compile(r"/etc/pve/(?!nodes/)")
"""Matches the files that all nodes have."""


@frozen(kw_only=True)
class Risks:
    """The guests, encryption keys and Ceph services that erasing a node affects.

    The names are untrusted text.
    """

    guests: frozenset[int] = frozenset()
    keys: Mapping[str, str] = frozendict()
    """Key files on the system disk, by the encrypted volume that needs them."""
    ceph_services: frozenset[str] = frozenset()
    """The kinds of its Ceph services: `osd`, `mon`, `mgr` and `mds`."""
    ceph_release: str = ""
    ceph_enterprise: bool | None = False
    """Whether it gets Ceph only from the repository that needs a subscription. None if apt did not tell."""


def risks_command(node: str) -> str:
    """Return the command that prints the node's guests, disk encryption key files and Ceph services."""
    return shell(FUNCTIONS + _READ, node)


def parse_risks(done: Completed) -> Risks:
    """Parse the result of `risks_command`. Raises `ClusterFailed` unless the reply is complete."""
    facts: defaultdict[str, list[str]] = defaultdict(list)
    for line in done.stdout.splitlines():
        kind, _, value = line.partition("\t")
        facts[kind].append(value)
    if done.exit_status != 0 or "end" not in facts:
        raise ClusterFailed(one_line(done.stderr.strip()) or "its reply is incomplete")
    release = re.search(r"\) ([a-z]+) ", "".join(facts["version"]))
    repositories = [site for site in facts["repository"] if "/ceph-" in site]
    is_enterprise = bool(repositories) and all("//enterprise." in site for site in repositories)
    return Risks(
        guests=frozenset(int(vmid) for vmid in facts["guest"] if vmid.isdecimal()),
        keys=_lost_keys(facts["key"], "".join(facts["root"])),
        ceph_services=frozenset(facts["ceph"]),
        ceph_release=release[1] if release is not None else "",
        ceph_enterprise=None if facts["apt_failed"] else is_enterprise,
    )


def _lost_keys(lines: list[str], root: str) -> dict[str, str]:
    """Return the key files that erasing the system disk would destroy, by their encrypted volume.

    A key counts as lost unless it is known to be somewhere else. `root` is the source of the root file
    system.
    """
    lost = {}
    for line in lines:
        volume, _, rest = line.partition("\t")
        file, _, source = rest.rpartition("\t")
        elsewhere = source and root and _storage(source) != _storage(root)
        if not _SHARED.match(file) and (not elsewhere or file.startswith(("/boot/", "/etc/"))):
            lost[one_line(volume)] = one_line(file)
    return lost


def _storage(source: str) -> str:
    """Return the volume group, disk or ZFS pool of a mount's source."""
    if source.startswith("/dev/mapper/"):
        return source.partition("-")[0]
    return source.rstrip("0123456789") if source.startswith("/") else source.partition("/")[0]
