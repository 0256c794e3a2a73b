"""The steps that set up a host as its profile describes, in their order."""

from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path

from attrs import evolve, frozen

from provd.domain.cluster.config_backup import CephServices
from provd.domain.lifecycle import State
from provd.domain.provisioning.drift import Drift
from provd.domain.provisioning.network import Interface
from provd.domain.provisioning.profile import EarlierProfiles, Profile, Repositories
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.host_os import kernel_arguments, scripts
from provd.host_os.ceph.osds import start_ceph
from provd.host_os.network import set_up_network
from provd.host_os.profile import own_script, passthrough, settings_drift
from provd.host_os.profile.data_pools import DataPools
from provd.host_os.profile.storages import set_up_storage, storage_drift
from provd.host_os.restore.data_disks import data_pools, import_data_disks
from provd.host_os.restore.mounts import unescape
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.scripts import Run, run_script

SCRIPT = "script"
"""The title of the step that runs the owner's script."""
KERNEL_ARGUMENTS = "kernel arguments"
SSH_KEYS = "SSH keys"
REMOVING = {"kernel_arguments": KERNEL_ARGUMENTS, "pci_passthrough": passthrough.TITLE, "ssh_keys": SSH_KEYS}
"""The titles of the steps that remove what they have written once the profile lacks it, by key."""
NEW_SYSTEM = EarlierProfiles(replaced=frozenset())

_APPLY_AGAIN = "Apply the profile again when that is corrected"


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
    compare: Callable[[Run], Awaitable[Sequence[Drift]]] | None = None
    """Reads the host, and returns what `take` would change. Raises `ProfileFailed`.

    The step has failed if it finds anything after `take`. None for a step that a profile does not describe.
    """
    may_need_script: bool = False
    """Whether the owner's script can create what it needs, so that it runs again after that if it fails."""


def network_step(interfaces: Sequence[Interface]) -> SetupStep:
    """Return the step that gives a host these interfaces, and rolls back if provd then cannot reach it."""
    return SetupStep(
        title="network",
        take=partial(set_up_network, interfaces=interfaces),
        compare=partial(settings_drift.network, interfaces=interfaces),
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


def script_step(path: Path, environment: Mapping[str, str], request: str) -> SetupStep:
    """Return the step that runs the operator's own script on the host, once for this `request`."""
    return SetupStep(
        title=SCRIPT,
        take=partial(own_script.run_on_host, path=path, environment=environment, request=request),
        compare=partial(own_script.script_drift, path=path, environment=environment),
        advice="Its output is in /var/log/provd-script.log on the host",
        seconds=1800,
        state=State.JOINING,
    )


def storage_step(storage: ProfileStorage, pools: DataPools) -> SetupStep:
    """Return the step that gives a node a storage, and before that its pool if the profile names disks."""
    return SetupStep(
        title=f"storage {storage.id}",
        take=partial(set_up_storage, storage=storage, pools=pools),
        compare=partial(storage_drift, storage=storage, pools=pools),
        advice=_APPLY_AGAIN,
        seconds=600,
        state=State.JOINING,
        may_need_script=True,
    )


def steps_of(profile: Profile, earlier: EarlierProfiles = NEW_SYSTEM) -> Iterator[SetupStep]:
    """Yield a step for each setting that a profile has, in the order in which they run.

    So does each setting that it replaces of `earlier` ones. `HostSetup.steps` adds those that depend on the
    host. The network is an operation's step of its own.
    """

    def script(text: str, *values: str) -> Callable[[Run], Awaitable[str]]:
        """Return a function that runs this shell script on a host, with `values` as its arguments."""
        return lambda run: run_script(run, text, *values)

    if profile.dns:
        yield SetupStep(
            title="DNS servers",
            take=script(scripts.DNS, *map(str, profile.dns)),
            compare=partial(settings_drift.dns, servers=[*map(str, profile.dns)]),
            advice="Check /etc/resolv.conf on the host",
        )
    if profile.ntp:
        yield SetupStep(
            title="time servers",
            take=script(scripts.NTP, *profile.ntp),
            compare=partial(settings_drift.ntp, servers=profile.ntp),
            advice="Check `systemctl status chrony` on the host",
        )
    if profile.repositories is not None:
        yield SetupStep(
            title="package repositories",
            take=script(scripts.REPOSITORIES, profile.repositories, profile.subscription_key or ""),
            compare=partial(
                settings_drift.repositories, wanted=profile.repositories, key=profile.subscription_key
            ),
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
            take=script(
                scripts.MISSING_PACKAGES + scripts.INSTALL_MISSING, microcode, *(profile.packages or ())
            ),
            compare=partial(settings_drift.packages, profile=profile),
            advice="Check the names of the packages, and that the host can reach its repositories",
            downloads=True,
            seconds=1200,
        )
    if profile.kernel_arguments or "kernel_arguments" in earlier.replaced:
        arguments = profile.kernel_arguments or ()
        yield SetupStep(
            title=KERNEL_ARGUMENTS,
            take=partial(kernel_arguments.apply, arguments=arguments, recorded=earlier.kernel_arguments),
            compare=partial(kernel_arguments.drift, arguments=arguments, recorded=earlier.kernel_arguments),
            advice="Check /etc/default/grub.d and /etc/kernel/cmdline on the host",
            seconds=300,
        )
    if profile.pci_passthrough or "pci_passthrough" in earlier.replaced:
        yield SetupStep(
            title=passthrough.TITLE,
            take=partial(passthrough.apply, ids=profile.pci_passthrough or ()),
            compare=partial(passthrough.drift, ids=profile.pci_passthrough or ()),
            advice=_APPLY_AGAIN,
            seconds=300,
        )
    if profile.ssh_keys or "ssh_keys" in earlier.replaced:
        yield SetupStep(
            title=SSH_KEYS,
            take=script(scripts.SSH_KEYS, *profile.ssh_keys or ()),
            compare=partial(settings_drift.ssh_keys, keys=profile.ssh_keys or ()),
            advice="Check the files in /root/.ssh on the host",
        )
    if profile.acme is not None:
        yield SetupStep(
            title="ACME certificate",
            take=script(scripts.ACME, profile.acme.account, profile.acme.plugin or "standalone"),
            compare=partial(settings_drift.certificate, acme=profile.acme),
            advice="Check the account and the plugin in Proxmox VE: Datacenter → ACME. Then order the "
            "certificate on the page of the node",
            seconds=300,
            state=State.JOINING,
        )
