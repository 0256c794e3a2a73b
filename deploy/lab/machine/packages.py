"""The apt of a simulated machine, and its kernel. The texts are those of apt-get 3.0.

Nothing is downloaded. `offer_updates` writes what the repositories have, and `dist-upgrade` consumes it.
Otherwise `update` offers what differs in the repository of `cluster/versions.py`.
"""

import shutil
import uuid
from collections.abc import Sequence
from pathlib import Path

from deploy.lab.cluster.versions import REPOSITORY, STATUS
from deploy.lab.machine import kernels
from deploy.lab.machine.root_directory import write_file

OFFER = "var/lib/apt/offer"
OTHERS = "var/lib/dpkg/others"
"""A file with the version of each package that is no kernel, and that `cluster/versions.py` does not know."""
FIRST_KERNEL = kernels.FIRST_KERNEL
NEW_KERNEL = kernels.NEW_KERNEL

Change = tuple[str, str, str]
"""A package with its old and its new version. One of them is empty if it is added or removed."""

TOOLS: Sequence[Change] = (("libssl3t64", "3.5.1-1", "3.5.4-1"), ("pve-firewall", "6.0.3", "6.0.4"))
KERNEL: Sequence[Change] = (
    (f"proxmox-kernel-{NEW_KERNEL}-signed", "", "6.17.4-2"),
    ("proxmox-kernel-6.17", "6.17.2-1", "6.17.4-2"),
)

LIST_VERSIONS = f"""\
list_versions() {{
    cd "$PROVD_ROOT" && {{
        awk '$1 == "Package:" {{ name = $2 }} $1 == "Version:" {{ print name, $2 }}' {STATUS}
        for file in boot/vmlinuz-*-pve; do
            release="${{file#*-}}"
            [ ! -e "$file" ] || echo "proxmox-kernel-$release-signed ${{release%-pve}}"
        done
        grep -r . {OTHERS} | sed 's|.*/||; s/:/ /'
    }} 2>/dev/null | awk '!seen[$1]++ {{ print "package installed", $1, "all", $2 }}'
}}
"""

# Debian has all packages except those that begin with no-such-, and bind9-dnsutils provides dnsutils.
# While the file `hold` exists, dpkg runs.
APT_GET = f"""\
{kernels.INSTALL_KERNEL}offer="$PROVD_ROOT/{OFFER}"
plan() {{
    echo "Reading package lists..."
    upgraded=0 removed=0
    [ ! -e "$offer/plan" ] || while read -r verb _; do
        case "$verb" in Inst) upgraded=$((upgraded + 1));; Remv) removed=$((removed + 1));; esac
    done <"$offer/plan"
    echo "$upgraded upgraded, 0 newly installed, $removed to remove and 0 not upgraded."
}}
status="$PROVD_ROOT/{STATUS}" repository="$PROVD_ROOT/{REPOSITORY}" others="$PROVD_ROOT/{OTHERS}"
fetch() {{
    mkdir -p "$offer" "$PROVD_ROOT/boot" "$PROVD_ROOT/var/cache/apt/archives" && echo 0 >"$offer/pace"
    echo "After this operation, 1 MB of additional disk space will be used." >"$offer/sizes"
    while read -r name new; do
        old="$(sed -n "/^Package: $name\\$/,/^\\$/s/^Version: //p" "$status")"
        [ "$old" = "$new" ] || echo "Inst $name ${{old:+[$old] }}($new Proxmox:stable [amd64])"
    done <"$repository" >"$offer/plan"
}}
download() {{
    grep -qs '^Need to get [1-9]' "$offer/sizes" || return 0
    sleep "$(cat "$offer/download-seconds" 2>/dev/null || echo 0)"
    sed -i 's|^Need to get |&0 B/|' "$offer/sizes"
}}
case " $* " in
    *" update "*)
        free="$PROVD_ROOT/etc/apt/sources.list.d/provd-no-subscription.sources"
        if [ "$free" -nt "$offer/failure" ] && grep -qs ' 401 ' "$offer/failure"; then rm "$offer/failure"; fi
        [ ! -e "$offer/failure" ] || {{ cat "$offer/failure" >&2; exit 100; }}
        [ ! -e "$repository" ] || [ -s "$offer/plan" ] || fetch
        exit;;
    *" indextargets "*COMPONENT*)
        for format; do :; done
        echo "${{format%%\\$*}}pve-no-subscription"; exit;;
    *" check "*)
        [ ! -e "$PROVD_ROOT/run/dpkg-runs" ] && exit
        echo "E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 812 (apt-get)" >&2
        exit 100;;
    *" -s dist-upgrade "*) plan; cat "$offer/plan" 2>/dev/null; exit 0;;
    *" --print-uris dist-upgrade "*) plan; cat "$offer/sizes" 2>/dev/null; exit 0;;
    *" --download-only "*)
        [ ! -e "$offer/download-failure" ] || {{ cat "$offer/download-failure" >&2; exit 100; }}
        download; exit;;
    *" dist-upgrade "*)
        download
        plan
        : >"$PROVD_ROOT/run/dpkg-runs"
        trap 'rm "$PROVD_ROOT/run/dpkg-runs"' EXIT
        while read -r verb name rest; do
            echo "Unpacking $name ..."
            sleep "$(cat "$offer/pace")"
            while [ -e "$offer/hold" ]; do sleep 0.1; done
            case "$name" in
                broken-*) echo "E: Sub-process /usr/bin/dpkg returned an error code (1)" >&2; exit 100;;
                proxmox-kernel-*-signed)
                    name="${{name%-signed}}"; install_kernel "${{name#*-kernel-}}"
                    [ ! -d "$PROVD_ROOT/dev/disk/by-uuid/{kernels.PARTITION}" ] || proxmox-boot-tool refresh;;
            esac
            new="${{rest#*(}}" paragraph="/^Package: $name\\$/,/^\\$/"
            [ ! -e "$status" ] || sed -i "$paragraph s/^Version: .*/Version: ${{new%% *}}/" "$status"
            case "$verb $name" in
                Remv*) rm -f "$others/$name";;
                *-kernel-*-pve) ;;
                *) mkdir -p "$others" && echo "${{new%% *}}" >"$others/$name";;
            esac
            echo "Setting up $name ..."
        done <"$offer/plan"
        rm "$offer/plan" "$offer/sizes"
        exit;;
esac
mkdir -p "$PROVD_ROOT/var/lib/dpkg/info" && cd "$PROVD_ROOT/var/lib/dpkg/info" || exit
while [ $# -gt 0 ] && [ "$1" != install ]; do shift; done
for name; do
    case "$name" in no-such-*) echo "E: Unable to locate package $name" >&2; exit 100;; esac
done
for name; do
    [ "$name" != dnsutils ] || {{ name=bind9-dnsutils && echo dnsutils >"$name.provides"; }}
    [ "$name" = install ] || : > "$name.list"
done
"""

# A package on hold stays, and the other updates go on.
APT_MARK = f"""\
verb="$1" plan="$PROVD_ROOT/{OFFER}/plan" marks="$PROVD_ROOT/var/lib/apt/extended_states"
shift
for name; do
    case "$verb" in
        auto) mkdir -p "${{marks%/*}}" &&
            printf 'Package: %s\\nAuto-Installed: 1\\n\\n' "$name" >>"$marks";;
        hold) [ ! -e "$plan" ] || sed -i "/^Remv $name /d" "$plan";;
    esac
done
"""


def offer_updates(root: Path, changes: Sequence[Change], *, growth: str = "574 MB", pace: float = 0) -> None:
    """Replace what the repositories offer. Each package takes `pace` seconds."""
    shutil.rmtree(root / OFFER, ignore_errors=True)
    for directory in ("boot", "var/cache/apt/archives"):
        (root / directory).mkdir(parents=True, exist_ok=True)
    for name, old, _ in changes:
        write_file(root / OTHERS / name, f"{old}\n")
    write_file(root / OFFER / "plan", "".join(map(_plan_line, changes)))
    write_file(root / OFFER / "pace", f"{pace}\n")
    write_file(
        root / OFFER / "sizes",
        "Need to get 124 MB of archives.\n"
        f"After this operation, {growth} of additional disk space will be used.\n",
    )


def _plan_line(change: Change) -> str:
    name, old, new = change
    if not new:
        return f"Remv {name} [{old}]\n"
    return f"Inst {name} {f'[{old}] ' if old else ''}({new} Proxmox Debian Repository:stable [amd64])\n"


def lose_subscription(root: Path) -> None:
    """Make the enterprise repository answer 401, until provd switches the machine to the free one."""
    write_file(
        root / OFFER / "failure",
        "E: Failed to fetch https://enterprise.proxmox.com/debian/pve/dists/trixie/InRelease"
        "  401  Unauthorized\n",
    )


def boot_kernel(root: Path) -> None:
    """Start the chosen kernel, with a new boot ID and without what the last boot left in /run."""
    write_file(root / "proc/sys/kernel/osrelease", f"{kernels.choose_kernel(root)}\n")
    write_file(root / "proc/modules", "")
    write_file(root / "proc/mounts", "")
    write_file(root / "proc/sys/kernel/random/boot_id", f"{uuid.uuid4()}\n")
    for name in ("reboot-required", "provd-restart-wanted", "dpkg-runs", "no-network"):
        (root / "run" / name).unlink(missing_ok=True)
    for directory in root.glob("run/provd-update-*"):
        shutil.rmtree(directory)


def running_kernel(root: Path) -> str:
    return (root / "proc/sys/kernel/osrelease").read_text().strip()
