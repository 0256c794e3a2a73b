"""Checks whether a node comes back from a reboot by itself. Pure functions of what it has reported."""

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
    """Return the blockers and warnings for a reboot of the node `name`, or one OK check if there are none."""
    parts = (
        _check_boot_loader,
        _check_initrd,
        _check_modules,
        _check_nics,
        _check_partitions,
        _check_passphrases,
        _check_pending_changes,
    )
    checks = [check for part in parts for check in part(name, found)]
    if found.unread:
        message = f"provd could not read {listed(found.unread)} on {name}."
        checks.append(
            unknown("next boot", message, advice=f"Check that it can boot, and reboot it by hand. {BY_HAND}")
        )
    elif not found.has_menu:  # It does not block, because such a node could then never restart.
        message = f"provd does not know the boot loader of {name}, so it is unknown which kernel starts."
        advice = "Reboot it only while you can reach its console: it may not return from a failed kernel."
        checks.append(warning("next boot", message, f"provd has checked kernel {found.kernel}", advice))
    evidence = "it is a container" if found.is_container else f"kernel {found.kernel}"
    return checks or [ok("next boot", f"{name} has what its next boot needs.", evidence)]


def _check_boot_loader(name: str, boot: NextBoot) -> Iterator[Check]:
    """Yield a check if the boot loader starts a wrong kernel or none, or cannot return to the running one."""
    if boot.starts_no_kernel:
        yield blocked(
            "boot loader",
            f"The default entry in the boot menu of {name} starts no kernel.",
            advice="Correct GRUB_DEFAULT and run `update-grub`, or use `bootctl set-default`.",
        )
    elif boot.configured:
        refresh = "proxmox-boot-tool refresh" if boot.partitions else "update-grub"
        yield warning(
            "boot loader",
            f"{name} is set up for kernel {boot.configured}, but its boot loader starts {boot.kernel}.",
            advice=f"Run `{refresh}` on it, and read its warnings.",
        )
    if boot.kernel in ("", boot.running):
        return
    no_way_back = f"{name} cannot return to kernel {boot.running} if {boot.kernel} fails"
    if boot.running_is_removed:
        yield warning("way back", f"{no_way_back}: it is no longer installed.", advice="Install it again.")
    elif boot.ignores_pins:
        yield warning(
            "way back",
            f"{no_way_back}: an EFI variable chooses the kernel.",
            advice="Run `bootctl set-default ''` on it, and use `proxmox-boot-tool kernel pin` instead.",
        )


def _check_initrd(name: str, boot: NextBoot) -> Iterator[Check]:
    """Yield a blocker if the next kernel lacks files, or its initrd lacks modules for the root disk."""
    build = f"`update-initramfs -c -k {boot.kernel}`"
    if boot.missing_files:
        yield blocked(
            "kernel files",
            f"{name} cannot boot kernel {boot.kernel}: {listed(boot.missing_files)} is missing or damaged.",
            advice=f"Check the free space in /boot. Run {build}, or install the kernel again.",
        )
    if boot.initrd_lacks:
        yield blocked(
            "initrd",
            f"{name} would not find its root file system: the initrd of kernel {boot.kernel} lacks "
            f"{listed(boot.initrd_lacks)}.",
            advice=f"Add the modules to /etc/initramfs-tools/modules, and run {build}.",
        )


def _missing_module_advice(boot: NextBoot) -> str:
    """Return advice for a missing module: build it with DKMS, or pin the running kernel if it differs."""
    pin = (
        f"To stay with the running kernel, run `proxmox-boot-tool kernel pin {boot.running}` and "
        "`proxmox-boot-tool refresh`."
    )
    return (
        f"For a DKMS driver, install proxmox-headers-{boot.kernel} and run "
        f"`dkms autoinstall -k {boot.kernel}`. {pin if boot.kernel != boot.running else ''}"
    ).strip()


def _is_needed(module: LostModule) -> bool:
    """Whether the node needs a module that the next kernel lacks, so that its loss blocks a reboot.

    It does for a mounted file system, for a NIC or disk without another driver, and for most added modules.
    Kernels merge, split and drop their own helpers all the time, so only a use makes those a loss.
    """
    if module.is_mounted or any(
        device.kind != "other" and not device.successors for device in module.devices
    ):
        return True
    if not module.is_added:
        return False
    # Another driver is as good for a NIC or a disk, but not for a graphics card.
    return (
        any(device.kind == "other" for device in module.devices) if module.devices else not module.has_users
    )


def _check_modules(name: str, boot: NextBoot) -> Iterator[Check]:
    """Yield a blocker if the next kernel lacks needed modules, and warnings for other lost device drivers."""
    needed = sorted({lost.name for lost in boot.lost_modules if _is_needed(lost)} | {*boot.root_lacks})
    if needed:
        yield blocked(
            "modules",
            f"Kernel {boot.kernel} lacks modules that {name} uses: {listed(needed)}.",
            f"its root file system needs {listed(boot.root_lacks)}" if boot.root_lacks else "",
            _missing_module_advice(boot),
        )
    for module in boot.lost_modules:
        if module.name in needed or not module.devices:
            continue
        if not all(device.successors for device in module.devices):
            effect = "A device would have no driver"
        elif module.is_added:
            effect = f"{listed(sorted(module.devices[0].successors))} would take its place"
        else:
            continue
        message = f"Kernel {boot.kernel} lacks the module {module.name}, which {name} uses. {effect}."
        yield warning("replaced modules", message, advice=_missing_module_advice(boot))


def _check_nics(name: str, boot: NextBoot) -> Iterator[Check]:
    """Yield a blocker for each connected NIC that would have no driver after the reboot."""
    for nic in boot.cards:
        if causes := nic.objections(dict(boot.module_settings)):
            yield blocked(
                "network driver",
                f"The network card {nic.name} of {name} would have no driver, because of {listed(causes)}.",
                f"device {nic.device}, modules {listed(sorted(nic.modules)) or 'none'}",
                "Remove that setting, then run `update-initramfs -u -k all` and `update-grub`.",
            )
        elif not nic.modules:
            message = f"Kernel {boot.kernel} has no driver for the network card {nic.name} of {name}."
            yield blocked("network driver", message, f"device {nic.device}", _missing_module_advice(boot))


def _check_partitions(name: str, boot: NextBoot) -> Iterator[Check]:
    """Yield a check for faulty boot partitions: a warning if another one is sound, or else a blocker."""
    faults = [
        f"{uuid} {_PARTITIONS[state]}" for uuid, state in boot.partitions.items() if state in _PARTITIONS
    ]
    advice = (
        "Run `proxmox-boot-tool refresh`. The boot partition of a new disk needs its commands `format`, "
        "which erases that partition, `init` and `clean`. If `proxmox-boot-tool status` names grub, as "
        "with Secure Boot, use `init PARTITION grub`."
    )
    if Partition.SOUND in boot.partitions.values():
        if faults:
            yield warning(
                "boot partitions", f"On {name}, the boot partition {listed(faults)}.", advice=advice
            )
    elif faults:
        message = f"No boot partition of {name} can start kernel {boot.kernel}: {listed(faults)}."
        yield blocked("boot partitions", message, advice=advice)


def _check_passphrases(name: str, boot: NextBoot) -> Iterator[Check]:
    """Yield a blocker if the boot would wait for a passphrase, and a warning for volumes that stay locked."""
    if boot.locked_at_boot:
        yield blocked(
            "passphrase",
            f"{name} would wait at boot for the passphrase of {listed(boot.locked_at_boot)}.",
            advice=f"Let a key file, clevis or a TPM unlock it, or reboot and unlock it yourself. {BY_HAND}",
        )
    if boot.locked_later:
        yield warning(
            "locked volumes",
            f"After a reboot of {name}, {listed(boot.locked_later)} needs its passphrase again.",
            advice="Unlock it after the reboot, unless a service of yours does that.",
        )


def _check_pending_changes(name: str, boot: NextBoot) -> Iterator[Check]:
    """Yield a blocker for each pending SDN or network change that a reboot applies, and for absent mounts."""
    if boot.pending_sdn:
        yield blocked(
            "SDN changes",
            f"A reboot of {name} would apply the pending changes of the SDN {listed(boot.pending_sdn)}.",
            advice="In Proxmox VE, select Datacenter → SDN, and apply or undo them.",
        )
    if boot.renamed_cards:
        yield blocked(
            "network changes",
            f"A reboot of {name} would rename its network cards: {listed(boot.renamed_cards)}.",
            advice="Reboot it yourself while you can reach its console. Do not apply or revert its pending "
            f"network changes before. {BY_HAND}",
        )
    elif boot.has_new_interfaces:
        yield blocked(
            "network changes",
            f"A reboot of {name} would apply the untested changes in /etc/network/interfaces.new.",
            advice="In Proxmox VE, select the node, then System → Network, and apply or revert them.",
        )
    if boot.network_changes:
        yield blocked(
            "management address",
            f"{name} could be unreachable after a reboot: /etc/network/interfaces "
            f"{listed(boot.network_changes)}.",
            advice="Correct the file, or apply it with `ifreload -a` while you can reach the console. "
            f"{BY_HAND}",
        )
    if boot.absent_mounts:
        yield blocked(
            "mounts",
            f"{name} would stop in emergency mode: the device for {listed(boot.absent_mounts)} is absent.",
            advice="Connect the device. Or remove the entry from /etc/fstab, or add the option `nofail`: "
            "whatever uses that directory then writes to the system disk.",
        )
