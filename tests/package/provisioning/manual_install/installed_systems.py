"""Systems that an owner has installed by hand."""

from types import SimpleNamespace

from attrs import evolve

from package.provisioning.preflight.networks import PLAIN, system
from package.provisioning.preflight.rebuild_facts import GOOD, MAC
from package.recovery.replace.replacement_facts import OLD, SYSTEM, TANK, dead
from provd.config.provisioning import SshSection
from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import Identity
from provd.domain.disks.contents import RUNNING_SYSTEM, ZFS, Content
from provd.domain.provisioning.layout import Layout
from provd.host_os.config_backup.browse.diff_versions import with_machine
from provd.provisioning.manual_install.system import InstalledSystem
from provd.provisioning.manual_install.target import ManualInstallReader
from provd.proxmox.read.node.machine import Machine

FRESH = InstalledSystem(
    name="pve",
    machine_id="1",
    release=(9, 1),
    versions={},
    host_keys=("ssh-ed25519 AAAA",),
    ssh_ports=[22],
    memory_mib=None,
    machine=Machine(
        Identity(links=(Link("lan", MAC),)), {}, layout=Layout(filesystem="ext4", disks=("NEW",))
    ),
    network=system(PLAIN),
    storages=frozenset({"local", "local-lvm"}),
    uses=(),
    is_revived=False,
)


def target(address="10.0.0.3", **changes):
    reader = ManualInstallReader(SimpleNamespace(ssh=SshSection()), None, None)
    return reader._target(evolve(FRESH, **changes), address, "")


POOL = Content(ZFS, "tank")


def with_data_disk(before, now, disk=TANK):
    """None: the disk is unplugged."""
    contents = {SYSTEM.device: (RUNNING_SYSTEM,), disk.device: (before,)}
    old = with_machine(OLD, Machine(Identity(disks=(SYSTEM, disk)), contents))
    identity = evolve(FRESH.machine.identity, disks=() if now is None else (disk,))
    return evolve(
        dead(), old=old, newcomer=GOOD.taking(target(machine=Machine(identity, {disk.device: now})))
    )
