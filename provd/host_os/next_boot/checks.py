"""Whether a member comes back from a restart by itself. Pure functions of what it has reported."""

from collections.abc import Iterator

from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.domain.text.wording import listed
from provd.host_os.next_boot.facts import LostModule, NextBoot, Partition

BY_HAND = (
    "First run `provd host maintenance HOST on`. It migrates the guests, and warns if the other nodes would "
    "lose their quorum, in which case HA can reset them."
)
_PARTITIONS = {
    Partition.ABSENT: "is missing",
    Partition.UNREADABLE: "cannot be mounted",
    Partition.INCOMPLETE: "has no complete copy of the kernel",
    Partition.OUTDATED: "starts another kernel",
}


def check_next_boot(name: str, found: NextBoot) -> list[Check]:
    """One OK check if there is nothing to say."""
    parts = (_boot_loader, _initrd, _modules, _cards, _partitions, _passphrases, _waiting_changes)
    checks = [check for part in parts for check in part(name, found)]
    if found.unread:
        message = f"provd could not read {listed(found.unread)} on {name}."
        checks.append(
            unknown("next boot", message, advice=f"Check that it can boot, and restart it by hand. {BY_HAND}")
        )
    elif not found.has_menu:  # It does not block, because such a node could then never restart.
        message = f"provd does not know the boot loader of {name}, so it is unknown which kernel starts."
        advice = "Restart it only while you can reach its console: it may not return from a failed kernel."
        checks.append(warning("next boot", message, f"provd has checked kernel {found.kernel}", advice))
    evidence = "it is a container" if found.is_container else f"kernel {found.kernel}"
    return checks or [ok("next boot", f"{name} has what its next boot needs.", evidence)]


def _boot_loader(name: str, found: NextBoot) -> Iterator[Check]:
    if found.starts_no_kernel:
        yield blocked(
            "boot loader",
            f"The default entry in the boot menu of {name} starts no kernel.",
            advice="Correct GRUB_DEFAULT and run `update-grub`, or use `bootctl set-default`.",
        )
    elif found.configured:
        refresh = "proxmox-boot-tool refresh" if found.partitions else "update-grub"
        yield warning(
            "boot loader",
            f"{name} is set up for kernel {found.configured}, but its boot loader starts {found.kernel}.",
            advice=f"Run `{refresh}` on it, and read its warnings.",
        )
    if found.kernel in ("", found.running):
        return
    no_way_back = f"{name} cannot return to kernel {found.running} if {found.kernel} fails"
    if found.running_is_removed:
        yield warning("way back", f"{no_way_back}: it is no longer installed.", advice="Install it again.")
    elif found.ignores_pins:
        yield warning(
            "way back",
            f"{no_way_back}: an EFI variable chooses the kernel.",
            advice="Run `bootctl set-default ''` on it, and use `proxmox-boot-tool kernel pin` instead.",
        )


def _initrd(name: str, found: NextBoot) -> Iterator[Check]:
    build = f"`update-initramfs -c -k {found.kernel}`"
    if found.missing_files:
        yield blocked(
            "kernel files",
            f"{name} cannot boot kernel {found.kernel}: {listed(found.missing_files)} is missing or damaged.",
            advice=f"Check the free space in /boot. Run {build}, or install the kernel again.",
        )
    if found.initrd_lacks:
        yield blocked(
            "initrd",
            f"{name} would not find its root file system: the initrd of kernel {found.kernel} lacks "
            f"{listed(found.initrd_lacks)}.",
            advice=f"Add the modules to /etc/initramfs-tools/modules, and run {build}.",
        )


def _get_module(found: NextBoot) -> str:
    pin = (
        f"To stay with the running kernel, run `proxmox-boot-tool kernel pin {found.running}` and "
        "`proxmox-boot-tool refresh`."
    )
    return (
        f"For a DKMS driver, install proxmox-headers-{found.kernel} and run "
        f"`dkms autoinstall -k {found.kernel}`. {pin if found.kernel != found.running else ''}"
    ).strip()


def _is_needed(module: LostModule) -> bool:
    """Kernels merge, split and drop their own helpers all the time, so only a use makes those a loss."""
    if module.is_mounted or any(one.kind != "other" and not one.successors for one in module.devices):
        return True
    if not module.is_added:
        return False
    # Another driver is as good for a network card or a disk, but not for a graphics card.
    return any(one.kind == "other" for one in module.devices) if module.devices else not module.has_users


def _modules(name: str, found: NextBoot) -> Iterator[Check]:
    needed = sorted({one.name for one in found.lost_modules if _is_needed(one)} | {*found.root_lacks})
    if needed:
        yield blocked(
            "modules",
            f"Kernel {found.kernel} lacks modules that {name} uses: {listed(needed)}.",
            f"its root file system needs {listed(found.root_lacks)}" if found.root_lacks else "",
            _get_module(found),
        )
    for module in found.lost_modules:
        if module.name in needed or not module.devices:
            continue
        if not all(one.successors for one in module.devices):
            effect = "A device would have no driver"
        elif module.is_added:
            effect = f"{listed(sorted(module.devices[0].successors))} would take its place"
        else:
            continue
        message = f"Kernel {found.kernel} lacks the module {module.name}, which {name} uses. {effect}."
        yield warning("replaced modules", message, advice=_get_module(found))


def _cards(name: str, found: NextBoot) -> Iterator[Check]:
    for card in found.cards:
        if causes := card.objections(dict(found.module_settings)):
            yield blocked(
                "network driver",
                f"The network card {card.name} of {name} would have no driver, because of {listed(causes)}.",
                f"device {card.device}, modules {listed(sorted(card.modules)) or 'none'}",
                "Remove that setting, then run `update-initramfs -u -k all` and `update-grub`.",
            )
        elif not card.modules:
            message = f"Kernel {found.kernel} has no driver for the network card {card.name} of {name}."
            yield blocked("network driver", message, f"device {card.device}", _get_module(found))


def _partitions(name: str, found: NextBoot) -> Iterator[Check]:
    faults = [
        f"{uuid} {_PARTITIONS[state]}" for uuid, state in found.partitions.items() if state in _PARTITIONS
    ]
    advice = (
        "Run `proxmox-boot-tool refresh`. The boot partition of a new disk needs its commands `format`, "
        "which erases that partition, `init` and `clean`. If `proxmox-boot-tool status` names grub, as "
        "with Secure Boot, use `init PARTITION grub`."
    )
    if Partition.SOUND in found.partitions.values():
        if faults:
            yield warning(
                "boot partitions", f"On {name}, the boot partition {listed(faults)}.", advice=advice
            )
    elif faults:
        message = f"No boot partition of {name} can start kernel {found.kernel}: {listed(faults)}."
        yield blocked("boot partitions", message, advice=advice)


def _passphrases(name: str, found: NextBoot) -> Iterator[Check]:
    if found.locked_at_boot:
        yield blocked(
            "passphrase",
            f"{name} would wait at boot for the passphrase of {listed(found.locked_at_boot)}.",
            advice=f"Let a key file, clevis or a TPM unlock it, or restart and unlock it yourself. {BY_HAND}",
        )
    if found.locked_later:
        yield warning(
            "locked volumes",
            f"After a restart of {name}, {listed(found.locked_later)} needs its passphrase again.",
            advice="Unlock it after the restart, unless a service of yours does that.",
        )


def _waiting_changes(name: str, found: NextBoot) -> Iterator[Check]:
    if found.pending_sdn:
        yield blocked(
            "SDN changes",
            f"A restart of {name} would apply the pending changes of the SDN {listed(found.pending_sdn)}.",
            advice="In Proxmox VE, select Datacenter → SDN, and apply or undo them.",
        )
    if found.renamed_cards:
        yield blocked(
            "network changes",
            f"A restart of {name} would rename its network cards: {listed(found.renamed_cards)}.",
            advice="Restart it yourself while you can reach its console. Do not apply or revert its pending "
            f"network changes before. {BY_HAND}",
        )
    elif found.has_new_interfaces:
        yield blocked(
            "network changes",
            f"A restart of {name} would apply the untested changes in /etc/network/interfaces.new.",
            advice="In Proxmox VE, select the node, then System → Network, and apply or revert them.",
        )
    if found.network_changes:
        yield blocked(
            "management address",
            f"{name} could be unreachable after a restart: /etc/network/interfaces "
            f"{listed(found.network_changes)}.",
            advice="Correct the file, or apply it with `ifreload -a` while you can reach the console. "
            f"{BY_HAND}",
        )
    if found.absent_mounts:
        yield blocked(
            "mounts",
            f"{name} would stop in emergency mode: the device for {listed(found.absent_mounts)} is absent.",
            advice="Connect the device. Or remove the entry from /etc/fstab, or add the option `nofail`: "
            "whatever uses that directory then writes to the system disk.",
        )
