"""Prepares a node for GPU passthrough, and reads whether that works."""

import re

from attrs import frozen

from provd.domain.baremetal.gpus import GpuReport, parse_gpu_report
from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.drift import Drift
from provd.domain.text.untrusted_json import one_line
from provd.host_os.kernel_arguments import GRUB_ARGUMENTS
from provd.host_os.profile.steps import SetupStep
from provd.host_os.scripts import Run, read_script, run_script
from provd.proxmox.read.node.machine import DESCRIBE_GPUS

# `missing LINE` prints the arguments for the IOMMU that a kernel command line lacks. systemd-boot
# gets /etc/kernel/cmdline, which systems on ext4 or xfs lack.
_FIND = (
    GRUB_ARGUMENTS
    + """\
words=iommu=pt
! grep -qs GenuineIntel "$r/proc/cpuinfo" || words="intel_iommu=on $words"
missing() {
    for word in $words; do
        case " $1 " in *" $word "*) ;; *) printf ' %s' "$word" ;; esac
    done
}
modules="$r/etc/modules-load.d/provd-vfio.conf" vfio='vfio vfio_iommu_type1 vfio_pci'
grub="$r/etc/default/grub.d/provd-iommu.cfg" cmdline="$r/etc/kernel/cmdline"
loaded="$(cat "$modules" 2>/dev/null | xargs)"
in_grub="$(grub_arguments)" || exit
for_grub="$(missing "$in_grub")" for_cmdline= in_cmdline=
if [ -f "$cmdline" ]; then
    in_cmdline="$(head -n 1 "$cmdline")" || exit
    for_cmdline="$(missing "$in_cmdline")"
fi
off="$(printf %s "$in_grub $in_cmdline" | grep -owE '(intel_|amd_)?iommu=off' | head -n 1)"
places='the profile, /etc/default/grub, /etc/default/grub.d and /etc/kernel/cmdline'
obstacle="${off:+the kernel gets $off. If the machine works without that, remove it from $places}"
"""
)

_COMPARE = """\
present() { printf %s "$1" | tr ' \\t' '\\n\\n' | grep -E '^(intel_|amd_)?iommu=' | xargs; }
row() { printf '%s\\t%s\\t%s\\t%s\\n' "$@" "$obstacle"; }
[ -z "$off" ] || row IOMMU "$off" "$words"
[ "$loaded" = "$vfio" ] || row 'vfio modules' "$loaded" "$vfio"
[ -z "$for_grub" ] || row 'IOMMU arguments of GRUB' "$(present "$in_grub")" "$words"
[ -z "$for_cmdline" ] || row 'IOMMU arguments in /etc/kernel/cmdline' "$(present "$in_cmdline")" "$words"
[ ! -e "$r/var/lib/provd-pending-gpu" ] || row 'boot files for the IOMMU' outdated 'up to date'
"""

# The profile's kernel arguments stay last, where their own step puts them: they win, and it finds no change.
_APPLY = """\
[ -z "$obstacle" ] || { echo "$obstacle" >&2; exit 1; }
until_done gpu
mkdir -p "${modules%/*}" "${grub%/*}"
if [ "$loaded" != "$vfio" ]; then
    printf '%s\\n' $vfio >"$modules.provd-new" && put "$modules" || exit
fi
if [ -n "$for_grub" ]; then
    printf 'GRUB_CMDLINE_LINUX_DEFAULT="$GRUB_CMDLINE_LINUX_DEFAULT %s"\\n' "$words" \\
        >"$grub.provd-new" || exit
    put "$grub"
    if [ -n "$(missing "$(grub_arguments)")" ]; then
        echo "a later file in /etc/default/grub.d drops the arguments of ${grub##*/}" >&2
        exit 1
    fi
fi
if [ -n "$for_cmdline" ]; then
    profile="$(sed -n 's/^# .* provd: //p' "${grub%/*}/provd-profile.cfg" 2>/dev/null)"
    start="${in_cmdline%" $profile"}"
    { printf '%s\\n' "$start$for_cmdline${in_cmdline#"$start"}" && sed 1d "$cmdline"; } \\
        >"$cmdline.provd-new" && put "$cmdline" || exit
fi
if [ -n "$changed" ]; then
    update-initramfs -u -k all >&2 && update-grub >&2 || exit
    [ ! -s "$r/etc/kernel/proxmox-boot-uuids" ] || proxmox-boot-tool refresh >&2 || exit
    echo "$words, and the vfio modules"
fi
[ -z "$(missing "$(cat "$r/proc/cmdline")")" ] || restart_wanted IOMMU
"""

# Proxmox VE refuses a passthrough while /sys/class/iommu is empty. The firmware announces an IOMMU in the
# ACPI table DMAR (Intel) or IVRS (AMD).
_READ = """\
has() { [ -e "$1" ]; }
tables="$r/sys/firmware/acpi/tables"
running="$(cat "$r/proc/cmdline")" || exit
! has "$r"/sys/class/iommu/* || ! has "$r"/sys/kernel/iommu_groups/* || echo on=yes
! has "$tables"/* || has "$tables"/DMAR* || has "$tables"/IVRS* || echo off_in_firmware=yes
printf '%s\\n' "cmdline=$running" "gpus=$(describe_gpus)"
"""


def gpu_step() -> SetupStep:
    """Return the step that turns the IOMMU on and loads vfio, from the next boot on.

    It has to follow the step for the profile's kernel arguments, which removes those of an earlier profile.
    """
    return SetupStep(
        title="IOMMU and vfio",
        take=lambda run: run_script(run, _FIND + _APPLY),
        compare=_drift,
        advice="Check /etc/default/grub.d and /etc/kernel/cmdline on the host",
        seconds=600,
    )


async def _drift(run: Run) -> list[Drift]:
    """Return all that `gpu_step` would change. It only reads. Raises `ProfileFailed`."""
    rows = (line.split("\t") for line in (await read_script(run, _FIND + _COMPARE)).splitlines())
    return [Drift(row[0], one_line(row[1]), row[2], row[3]) for row in rows if len(row) == 4]


@frozen(kw_only=True)
class Passthrough:
    """What the running kernel of a node offers for GPU passthrough."""

    is_iommu_on: bool
    is_off_in_firmware: bool
    off_argument: str
    """The kernel argument that turns the IOMMU off, if there is one."""
    report: GpuReport


async def read_passthrough(run: Run) -> Passthrough:
    """Read the state of a node's IOMMU, and the drivers of its GPUs. Raises `ProfileFailed`."""
    output = await read_script(run, DESCRIBE_GPUS + _READ)
    values = dict(line.partition("=")[::2] for line in output.splitlines())
    if (report := parse_gpu_report(values.get("gpus"))) is None:
        raise ProfileFailed("it did not list its PCI devices")
    off = re.search(r"(?<!\S)(intel_|amd_)?iommu=off\b", values.get("cmdline", ""))
    return Passthrough(
        is_iommu_on="on" in values,
        is_off_in_firmware="off_in_firmware" in values,
        off_argument=off[0] if off else "",
        report=report,
    )
