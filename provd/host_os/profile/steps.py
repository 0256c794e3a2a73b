"""The steps that set up a host as its profile describes, in their order."""

from collections.abc import Awaitable, Callable, Collection, Iterator, Sequence
from functools import partial
from pathlib import Path

from attrs import evolve, frozen

from provd.domain.cluster.config_backup import CephServices
from provd.domain.lifecycle import State
from provd.domain.provisioning.network import Interface
from provd.domain.provisioning.profile import Profile, Repositories
from provd.host_os import scripts
from provd.host_os.ceph.osds import start_ceph
from provd.host_os.network import set_up_network
from provd.host_os.profile import own_script
from provd.host_os.restore.data_disks import data_pools, import_data_disks
from provd.host_os.restore.mounts import unescape
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.scripts import Run, run_script


@frozen(kw_only=True)
class SetupStep:
    """One part of the setup of a host, such as its DNS servers or its packages."""

    title: str
    take: Callable[[Run], Awaitable[str]]
    """Runs the step, and returns what it changed, or an empty text.

    It can be repeated. Raises `ProfileFailed`.
    """
    advice: str
    """What to do if it fails."""
    seconds: float = 60.0
    """How long it may take."""
    state: State = State.FIRST_BOOT
    """The state of the host when provd runs the step. Before the join, a reboot does no harm."""
    downloads: bool = False
    """Whether it needs the package repositories."""


def network_step(interfaces: Sequence[Interface]) -> SetupStep:
    """Return the step that gives a host these interfaces, and rolls back if provd then cannot reach it."""
    return SetupStep(
        title="network",
        take=partial(set_up_network, interfaces=interfaces),
        advice="The host keeps the network of the installer. The new file is "
        "/etc/network/interfaces.provd-rejected on the host",
        seconds=300,
    )


def data_disks_step(plan: RestorePlan | None, later: Collection[str] = ()) -> SetupStep:
    """Return the step that imports the old system's ZFS pools and restores its mounts.

    The mount points in `later` only get their entries, because their servers do not run yet.
    """
    mounts, pools = (plan.mounts, data_pools(plan.old)) if plan else ((), None)
    mounts = [
        evolve(mount, was_mounted=False) if unescape(mount.target) in later else mount for mount in mounts
    ]
    return SetupStep(
        title="data disks",
        take=partial(import_data_disks, mounts=mounts, pools=pools),
        advice="The data is untouched. Check `zpool import` and /etc/fstab on the host",
        seconds=600,
    )


def ceph_step(profile: Profile, old: CephServices) -> SetupStep:
    """Return the step that installs Ceph on a rebuilt node, and brings back its OSDs and `old` daemons."""
    return SetupStep(
        title="Ceph",
        take=start_ceph(old.release, old.daemons, profile.repositories or Repositories.NO_SUBSCRIPTION),
        advice="The data of its OSDs is untouched. Continue as in `provd manual ceph-and-qdevice`",
        seconds=1200,
        state=State.JOINING,
    )


def free_repository_step() -> SetupStep:
    """Return the step that switches a host to the no-subscription repository.

    It downloads nothing, so a cluster can be created without the internet.
    """
    return SetupStep(
        title="package repositories",
        take=lambda run: run_script(run, scripts.SOURCES + 'echo "$1"\n', Repositories.NO_SUBSCRIPTION),
        advice="In Proxmox VE, select the node, then Updates → Repositories, and add No-Subscription",
    )


def script_step(path: Path) -> SetupStep:
    """Return the step that runs the operator's own script on the host."""
    return SetupStep(
        title="script",
        take=partial(own_script.run_on_host, path=path),
        advice="Its output is in /var/log/provd-script.log on the host",
        seconds=1800,
        state=State.JOINING,
    )


def steps_of(profile: Profile) -> Iterator[SetupStep]:
    """Yield a step for each setting that a profile has, in the order in which they run.

    An operation adds the steps for the network, the data disks, Ceph and the operator's script separately.
    """

    def script(text: str, *values: str) -> Callable[[Run], Awaitable[str]]:
        """Return a function that runs this shell script on a host, with `values` as its arguments."""
        return lambda run: run_script(run, text, *values)

    if profile.dns:
        yield SetupStep(
            title="DNS servers",
            take=script(scripts.DNS, *map(str, profile.dns)),
            advice="Check /etc/resolv.conf on the host",
        )
    if profile.ntp:
        yield SetupStep(
            title="time servers",
            take=script(scripts.NTP, *profile.ntp),
            advice="Check `systemctl status chrony` on the host",
        )
    if profile.repositories is not None:
        yield SetupStep(
            title="package repositories",
            take=script(scripts.REPOSITORIES, profile.repositories, profile.subscription_key or ""),
            advice="A reinstalled server has a new server ID: reissue its subscription key in Proxmox's shop"
            if profile.subscription_key
            else "Check that the host can reach the repositories",
            downloads=True,
            seconds=300,
        )
    if profile.packages or profile.microcode:
        microcode = "microcode" if profile.microcode else ""
        yield SetupStep(
            title="packages",
            take=script(scripts.PACKAGES, microcode, *(profile.packages or ())),
            advice="Check the names of the packages, and that the host can reach its repositories",
            downloads=True,
            seconds=1200,
        )
    if profile.kernel_arguments:
        yield SetupStep(
            title="kernel arguments",
            take=script(scripts.DROP_INSTALLER_ARGUMENTS + scripts.KERNEL, *profile.kernel_arguments),
            advice="Check /etc/default/grub.d and /etc/kernel/cmdline on the host",
            seconds=300,
        )
    if profile.pci_passthrough:
        yield SetupStep(
            title="PCI passthrough",
            take=script(scripts.PASSTHROUGH, ",".join(profile.pci_passthrough)),
            advice="Check /etc/modprobe.d/provd-passthrough.conf on the host",
            seconds=300,
        )
    if profile.ssh_keys:
        yield SetupStep(
            title="SSH keys",
            take=script(scripts.SSH_KEYS, *profile.ssh_keys),
            advice="Check the files in /root/.ssh on the host",
        )
    script_follows = "script_follows=yes\n" if profile.script else ""
    for storage in profile.storage or ():
        source = storage.pool or storage.path or storage.vgname or ""
        options = ["--content", ",".join(storage.content)]
        if storage.thinpool is not None:
            source += f"/{storage.thinpool}"
        yield SetupStep(
            title=f"storage {storage.id}",
            take=script(script_follows + scripts.STORAGE, storage.id, storage.type, source, *options),
            advice="Create what is missing on the host, then add it in Proxmox VE: Datacenter → Storage",
            state=State.JOINING,
        )
    if profile.acme is not None:
        yield SetupStep(
            title="ACME certificate",
            take=script(scripts.ACME, profile.acme.account, profile.acme.plugin or "standalone"),
            advice="Check the account and the plugin in Proxmox VE: Datacenter → ACME. Then order the "
            "certificate on the page of the node",
            seconds=300,
            state=State.JOINING,
        )
