"""Carries out a `RestorePlan` on the new system, over SSH.

Each action reads the system first and changes only what differs, so it can run again. It returns what it
changed, and raises `ProfileFailed`.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from shlex import quote

import trio

from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.profile import Repositories
from provd.host_os import kernel_arguments, scripts
from provd.host_os.config_backup import paths, transfer
from provd.host_os.config_backup.paths import SSHD_CONFIG, FileTopic
from provd.host_os.config_backup.read.collect import Detail, read_settings
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry, Files, encode, pack, parents
from provd.host_os.network import ATTEMPT_SECONDS, NETWORK_IN_USE, try_network
from provd.host_os.restore import compare, interfaces, network, software
from provd.host_os.restore.accounts import SHADOW
from provd.host_os.restore.apt import install
from provd.host_os.restore.apt.packages import installed
from provd.host_os.restore.kernel import drivers
from provd.host_os.restore.kernel.drivers import KernelDriver
from provd.host_os.restore.kernel.next_boot import keep_nic_drivers
from provd.host_os.restore.plan import OLD_SUFFIX, RestorePlan
from provd.host_os.restore.preview import shown
from provd.host_os.scripts import Run, run_script
from provd.host_os.sources import set_sources

# /etc/pve has neither owners nor modes.
_WRITE_SHARED = """\
cat >"$r/$1.provd-new" && put "$r/$1" || exit
case "$1" in */pveproxy-ssl.pem) systemctl reload-or-restart pveproxy >&2 ;; esac
"""

# The marks are set before the files are written, so that a repeated step still acts on them.
_MARK = 'for mark; do : >"$r/run/provd-$mark-wanted"; done\n'
_ACTIVATE = """\
status=0
build() {
    mark="$r/run/provd-$1-wanted"
    shift
    [ -e "$mark" ] || return 0
    { ! command -v "$1" >/dev/null || "$@" >&2; } && rm "$mark" || { echo "E: $1 failed" >&2; status=1; }
}
build aliases newaliases
build certificates update-ca-certificates
build locales locale-gen
build libraries ldconfig
build hwdb systemd-hwdb update
build units systemctl daemon-reload
build initramfs update-initramfs -u -k all
[ $# = 0 ] || systemctl disable --now -- "$@" >&2 || exit
exit "$status"
"""
_BUILT_FROM = {
    "aliases": re.compile(r"etc/(aliases|postfix/main\.cf)"),
    "certificates": re.compile(r"usr/local/share/ca-certificates/.*"),
    "locales": re.compile(r"etc/locale\.gen"),
    "libraries": re.compile(r"etc/ld\.so\.conf.*|usr/local/lib/[^/]*\.so[\d.]*"),
    "hwdb": re.compile(r".*/udev/hwdb\.d/.*"),
    "units": re.compile(r".*/systemd/system/.*"),
    "initramfs": re.compile(r"(usr/lib/firmware|etc/initramfs-tools)/.*"),
}
"""The sources of each file that a program builds, by the mark in `_ACTIVATE`."""

_REMOVE = 'for file; do rm -f "$r/$file" || exit; done\n'

# tar removes a file before it writes it, and a host that stops in between would start without a network.
_MOVE_IN = """\
next="$r/$1.provd-next"
if [ -e "$next" ] || [ -L "$next" ]; then mv -f "$next" "$r/$1"; fi
"""

# Pairs of present and wanted names. Two NICs may swap theirs, and a name may be an alternative one so far. A
# NIC stays in its bridge. If one fails, all get their names back.
_RENAME = """\
name() {
    ip link property del dev "$1" altname "$2" 2>/dev/null
    ip link set dev "$1" down && ip link set dev "$1" name "$2"
}
status=0
n=0; for pair; do n=$((n + 1)); name "${pair%=*}" "provd$n" || status=1; done
for pair; do [ ! -e "$r/sys/class/net/${pair#*=}" ] || status=1; done
n=0; for pair; do
    n=$((n + 1)) card="${pair#*=}"
    [ "$status" = 0 ] && name "provd$n" "$card" || { status=1 card="${pair%=*}"; name "provd$n" "$card"; }
    ip link set dev "$card" up
done
[ "$status" != 0 ] || tar -xzpmf "$d/files" -C "$r/" || status=1
echo "$status" >"$d/status"
"""
_START_RENAME = f"""\
d="$r/run/provd-cards"
mkdir "$d" 2>/dev/null || exit 0
cat >"$d/files"
r="$r" d="$d" setsid sh -c {quote(_RENAME)} provd "$@" >"$d/log" 2>&1 </dev/null &
"""
_AWAIT_RENAME = """\
d="$r/run/provd-cards"
[ -d "$d" ] || exit 0
until [ -s "$d/status" ]; do [ -d "$d" ] || exit 0; sleep 0.2; done
status="$(cat "$d/status")"
echo "the cards could not be renamed: $(tail -n 1 "$d/log")" >&2
rm -rf "$d"
exit "$status"
"""

# provd still needs its key in authorized_keys2. Settings that exclude it apply from the next start on.
# The ports of the first boot give way to settings that have provd's port.
_RELOAD_SSH = """\
if ! settings="$(sshd -T -f "$r/etc/ssh/sshd_config")"; then
    for file; do
        mv -f "$r/$file" "$r/$file.dpkg-old"
        [ ! -e "$r/$file.provd-old" ] || mv -f "$r/$file.provd-old" "$r/$file"
    done
    echo "E: sshd rejects its old settings, which are in /etc/ssh with the ending .dpkg-old" >&2
    exit 1
fi
own="$r/etc/ssh/sshd_config.d/provd-port.conf"
port="$(sed -n '$s/^Port //p' "$own" 2>/dev/null)"
for file; do
    rm -f "$r/$file.provd-old"
    ! grep -qiE "^[[:space:]]*Port[[:space:]=]+$port([[:space:]]|\\$)" "$r/$file" || rm -f "$own"
done
case "$settings" in *authorized_keys2*) systemctl reload ssh >&2 ;; esac
"""
_BACK_UP = 'for file; do [ ! -e "$r/$file" ] || cp -p "$r/$file" "$r/$file.provd-old" || exit; done\n'

# `pvesm status` mounts the storages, which mounts and units can need. The comparison reports what fails.
_START = """\
pvesm status >/dev/null 2>&1
timeout 60 mount -a >&2
[ $# = 0 ] || timeout 120 systemctl start -- "$@" >&2
exit 0
"""

_HAS_SDN = """! grep -qs '"type"' "$r/etc/pve/sdn/.running-config" || echo yes"""

# A join does not write /etc/network/interfaces.d/sdn.
_SDN = """\
node="$(hostname | cut -d . -f 1)"
pvesh set "/nodes/$node/network" >&2 && ls "$r/etc/network/interfaces.d/sdn" >/dev/null || exit
echo "applied the networks of the cluster"
"""

_ACCOUNTS = re.compile(r"etc/(passwd|group|g?shadow)")
_MOST_CAUSES = 200
"""The length of a command has a limit."""
_NO_RESTART = (
    FileTopic.NAMES,
    FileTopic.SNIPPETS,
    FileTopic.GUESTS,
    FileTopic.KEYS,
    FileTopic.SOURCES,
    FileTopic.APT,
)
_NEEDED_UNITS = re.compile(
    r"ssh|corosync|networking|pve-cluster|pve-ha-|pveproxy|pvedaemon|proxmox-first|zfs|ceph"
)


async def restore_packages(run: Run, plan: RestorePlan) -> str:
    """Restore the user accounts, apt's sources, keys and pins, and the packages. Returns what it changed.

    Users come first, so that packages find them with their old IDs. Pins come with their sources.
    """
    new = await read_settings(run, Detail.FILES)
    first = (FileTopic.SOURCES, FileTopic.APT)
    files = _missing(plan, new, lambda path, topic: topic in first or bool(_ACCOUNTS.fullmatch(path)))
    await _write(run, plan, files)
    # In a repair, they may be those that Ceph has just been installed from.
    if surplus := () if new.ceph.release else plan.surplus_sources(new):
        await run_script(run, _REMOVE, *surplus)
    password = ["the root password"] if plan.keeps_root_password and SHADOW in files else []
    changes = [f"/{path}" for path in files if not (password and path == SHADOW)]
    entries = {path: entry for path, entry in {**new.entries, **files}.items() if path not in surplus}
    wanted = None if plan.repositories is software.repositories(SystemFiles(entries)) else plan.repositories
    # The old sources bring the old release of Ceph back, so the installer's does not count.
    old_ceph = None if plan.is_clean or new.ceph.release else installed(plan.old).get("ceph-common")
    await set_sources(run, wanted, old_ceph.version if old_ceph else "")
    if wanted:
        changes.append(f"the repository {wanted}")
    if plan.profile.subscription_key:
        with suppress(ProfileFailed):  # The step of the profile tries again, and says what to do.
            await run_script(
                run, scripts.REPOSITORIES, Repositories.ENTERPRISE, plan.profile.subscription_key
            )
    return shown([*password, *await install.restore(run, plan, new), *changes])


async def restore_files(run: Run, plan: RestorePlan) -> str:
    """Restore the old files, DKMS drivers, disabled units and kernel arguments.

    Other actions restore the package sources, the network, /etc/pve and the settings of sshd. Returns what it
    changed. Raises `ProfileFailed` also if a driver cannot be built, or a NIC would lose its driver.
    """
    new = await read_settings(run, Detail.FILES)
    others = (FileTopic.SOURCES, FileTopic.INTERFACES, FileTopic.NIC_NAMES, FileTopic.NODE)
    files = _missing(plan, new, lambda path, topic: topic not in others and not _is_late(plan, path))
    if marks := _marks(plan, files):
        await run_script(run, _MARK, *marks)
    if causes := _restart_causes(plan, files):
        await run_script(run, 'restart_wanted "$@"', *causes[:_MOST_CAUSES])
    # A blacklist waits for the driver that takes the place of the kernel's own.
    wanted = plan.kept_drivers(new.release)
    blacklists = {path: entry for path, entry in files.items() if plan.needs_driver(path, wanted)}
    wrong = await _write_and_verify(run, plan, {path: files[path] for path in files.keys() - blacklists})
    unbuilt = await drivers.build(run, wanted)
    await _write(
        run, plan, {path: entry for path, entry in blacklists.items() if not plan.needs_driver(path, unbuilt)}
    )
    disabled = _units_to_disable(plan, new)
    await run_script(run, _ACTIVATE, *disabled)
    changes = [*await _restore_boot(run, plan, new, unbuilt), *(f"/{path}" for path in files)]
    if changes and (taken_back := await keep_nic_drivers(run)):
        raise ProfileFailed(taken_back)
    if unbuilt:
        names = shown(driver.name for driver in unbuilt)
        raise ProfileFailed(f"DKMS could not build {names}, so the kernel's own drivers are not blocked")
    if wrong:
        raise ProfileFailed(f"these files differ from what provd has written: {shown(wrong)}")
    return shown([*changes, *(f"{unit} (disabled)" for unit in disabled)])


def _marks(plan: RestorePlan, files: Files) -> Sequence[str]:
    """Return what must happen for these files to take effect, like `locales` or `initramfs`."""
    topics = {_topic(plan, path) for path in files if path.startswith("etc/")}
    marks = [mark for mark, source in _BUILT_FROM.items() if any(map(source.fullmatch, files))]
    return marks + (["initramfs"] if topics & {FileTopic.KERNEL, FileTopic.STORAGE} else [])


def _restart_causes(plan: RestorePlan, files: Files) -> list[str]:
    """Return the files that may only take effect at a boot. Any program can have its settings in /etc."""
    return [
        f"/{path}"
        for path in sorted(files)
        if (path.startswith("etc/") and _topic(plan, path) not in _NO_RESTART)
        or _BUILT_FROM["initramfs"].fullmatch(path)
    ]


def _units_to_disable(plan: RestorePlan, new: SystemFiles) -> Sequence[str]:
    """Return the units that were disabled on the old system and are enabled on the new one.

    Those that a node needs are left out. Unless the plan restores everything, only dnsmasq counts.
    """
    disabled = plan.old.names("disabled") & compare.enabled_units(new.files)
    # SDN starts its own instances of dnsmasq, and needs the port.
    disabled = disabled if plan.has_additions else disabled & {"dnsmasq.service"}
    return sorted(unit for unit in disabled if not _NEEDED_UNITS.match(unit))


async def _restore_boot(
    run: Run, plan: RestorePlan, new: SystemFiles, unbuilt: Sequence[KernelDriver]
) -> Sequence[str]:
    """Restore the kernel arguments. Returns what it changed.

    Arguments that blacklist a module in favor of an `unbuilt` driver are left out.
    """
    arguments = drivers.without_blacklists(plan.kernel_arguments, unbuilt)
    if set(arguments) <= set(new.read("provd/cmdline").split()):
        return []
    await kernel_arguments.restore(run, arguments)
    return ["kernel arguments"]


async def restore_network(run: Run, plan: RestorePlan) -> str:
    """Restore the old NIC names and network files, and return what it changed.

    The files are written only after provd has reached the host with their network.
    """
    await await_rename(run)  # provd may have been restarted during it.
    new = await read_settings(run, Detail.FILES)
    links = _missing(plan, new, lambda _, topic: topic is FileTopic.NIC_NAMES)
    if names := network.renames(plan.nic_mapping, new):
        new = await rename_nics(run, new, plan.nic_mapping, links)
    else:
        await _write(run, plan, links)
    if files := _missing(plan, new, lambda _, topic: topic is FileTopic.INTERFACES):
        text = interfaces.flattened(network.with_new_address(plan.old, new))
        await try_network(run, encode(text), sufficient=sorted(compare.expected_interfaces(plan)))
        # The trial has replaced the main file, even if only an included one was missing.
        staged = {interfaces.MAIN: new.files[interfaces.MAIN], **files}
        staged[f"{interfaces.MAIN}.provd-next"] = staged.pop(interfaces.MAIN)
        await _write(run, plan, staged)
        await run_script(run, _MOVE_IN, interfaces.MAIN)
    await run_script(run, _ACTIVATE)
    return shown(
        [*(f"{name} is {wanted} again" for name, wanted in names.items()), *(f"/{path}" for path in files)]
    )


async def check_network(run: Run, plan: RestorePlan) -> str:
    """Run `restore_network` on a node whose network must stay as it is.

    Raises `ProfileFailed` instead if that would rename a NIC or change a network file.
    """
    new = await read_settings(run, Detail.FILES)
    if network.renames(plan.nic_mapping, new) or _missing(
        plan, new, lambda _, kind: kind is FileTopic.INTERFACES
    ):
        raise ProfileFailed(NETWORK_IN_USE)
    return await restore_network(run, plan)


async def rename_nics(run: Run, new: SystemFiles, wanted: Mapping[str, str], links: Files) -> SystemFiles:
    """Rename the NICs of a running system, write the link files, and return its settings afterwards.

    `wanted` has the names by MAC address, which `links` pin. Raises `ProfileFailed` if a NIC keeps another
    name.
    """
    names = network.renames(wanted, new)
    # The network of the installer must work with these names too: it is the way back.
    fallback = {interfaces.MAIN: Entry.of(network.renamed(new.read(interfaces.MAIN), names))}
    await run_script(run, _MARK, "initramfs")
    with trio.move_on_after(ATTEMPT_SECONDS):  # The reply is lost if the NIC goes down first.
        await run_script(run, _START_RENAME, *map("=".join, names.items()), stdin=pack({**links, **fallback}))
    await await_rename(run)
    new = await read_settings(run, Detail.FILES)
    if network.renames(wanted, new):
        raise ProfileFailed(f"the network cards {shown(names)} did not get their old names")
    return new


async def await_rename(run: Run) -> None:
    """Wait until a renaming of NICs on the host has ended, if there is one.

    Raises `ProfileFailed` if it failed.
    """
    while True:
        with trio.move_on_after(ATTEMPT_SECONDS):
            await run_script(run, _AWAIT_RENAME)
            return


async def has_sdn(run: Run) -> bool:
    """Whether the cluster has an applied SDN configuration."""
    return bool(await run_script(run, _HAS_SDN))


async def apply_sdn(run: Run) -> str:
    """Reload the node's network, so that it gets the cluster's SDN networks. Returns what it did."""
    return await run_script(run, _SDN)


async def restore_services(run: Run, plan: RestorePlan) -> str:
    """Restore the node's files in /etc/pve, start its mounts and units, and restore the settings of sshd.

    It also restores an /etc/resolv.conf that needs those units. All this needs the cluster, or could have
    locked provd out at the reboot. Returns the changed files and the started units.
    """
    new = await read_settings(run, Detail.UNITS)
    # A file that the cluster has kept may have been edited since.
    shared = _missing(plan, new, lambda path, topic: topic is FileTopic.NODE and path not in new.files)
    for path, entry in sorted(shared.items()):
        await run_script(run, _WRITE_SHARED, path, stdin=entry.content)
    stopped = compare.stopped_units(plan, new)
    if stopped or plan.mounts:
        units = [mount.unit for mount in plan.mounts if mount.unit and mount.was_mounted]
        await run_script(run, _START, *units, *stopped)
    # The comparison reports it if the service that it needs does not run.
    names = _missing(plan, new, lambda path, _: path == network.RESOLV) if plan.has_late_dns_server else {}
    if names and not compare.stopped_units(plan, await read_settings(run, Detail.UNITS)):
        await _write(run, plan, names)
    if ssh := _missing(plan, new, lambda path, _: bool(SSHD_CONFIG.fullmatch(path))):
        await run_script(run, _BACK_UP, *ssh)
        await _write(run, plan, ssh)
        await run_script(run, _RELOAD_SSH, *ssh)
    return shown([*(f"/{path}" for path in (*shared, *names, *ssh)), *stopped])


def _is_late(plan: RestorePlan, path: str) -> bool:
    """Whether a file is restored last, because it could cut the new system off before its services run.

    These are the settings of sshd, and an /etc/resolv.conf whose DNS server needs such a service.
    """
    return bool(SSHD_CONFIG.fullmatch(path)) or (path == network.RESOLV and plan.has_late_dns_server)


def _topic(plan: RestorePlan, path: str) -> FileTopic:
    """Return the topic of a file that is restored. A `.dpkg-old` file has that of its original."""
    return plan.topics.get(path.removesuffix(OLD_SUFFIX)) or paths.topic_of(path)


def _missing(plan: RestorePlan, new: SystemFiles, wanted: Callable[[str, FileTopic], bool]) -> Files:
    """Return the files that the new system still lacks, and whose path and topic `wanted` accepts."""
    return {
        path: entry for path, entry in plan.missing_files(new).items() if wanted(path, _topic(plan, path))
    }


async def _write(run: Run, plan: RestorePlan, files: Files) -> None:
    """Upload files to the new system, with their parent directories as the old system had them.

    Links to files of packages are removed again if they lead nowhere.
    """
    if not files:
        return
    old = plan.old.entries
    directories = {parent: old[parent] for path in files for parent in parents(path) if parent in old}
    links = [
        path for path, entry in files.items() if paths.is_package_link(path, entry) and path.isprintable()
    ]
    await transfer.upload(run, {**directories, **files}, links)


async def _write_and_verify(run: Run, plan: RestorePlan, files: Files) -> Sequence[str]:
    """Upload files and the old empty directories, read the files back, and return the paths that differ.

    This cannot wait for the final comparison: a restored job may change them.
    """
    empty = {path: plan.old.entries[path] for path in plan.empty_directories if path in plan.old.entries}
    await _write(run, plan, {**empty, **files})
    plain = {path: entry for path, entry in files.items() if not paths.is_package_link(path, entry)}
    written = await transfer.fetch(run, plain)
    return sorted(f"/{path}" for path, entry in plain.items() if not entry.matches(written.get(path)))
