"""For each kind of operation, a host that needs all its steps, and an operator who follows provd's advice."""

import sqlite3
from contextlib import closing

import trio

from deploy.lab.cluster import versions
from deploy.lab.cluster.commands import qdevice
from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.cluster.state import Guest, HaResource, ReplicationJob, Storage
from deploy.lab.homelab import free_port
from deploy.lab.machine import data_disks, packages
from deploy.lab.machine.hardware import gpu_node
from deploy.lab.machine.machine import Phase
from deploy.lab.machine.root_directory import write_file
from deploy.lab.runtime import true_time
from provd.domain.operations import Kind
from provd.domain.recovery.failback import RescuedGuest
from provd.operation_registry import KINDS
from provd.provisioning.manual_install.adapt_steps import ADAPT
from provd.provisioning.manual_install.steps import TAKE_OVER
from provd.provisioning.rebuild.steps import offline_install
from provd.recovery.repair.old_systems import waiting_hosts
from provd.recovery.repair.operation import REPAIRS
from provd.store import unfinished_steps
from provd.store.cluster import way_back
from provd.store.database import now
from provd.store.recovery import failback
from scenarios.updates.small_clusters import SHUT_DOWN, with_gpu
from support.timeouts import TIMEOUT

NAME = "pve3"
HOST = "/api/hosts/1"
NODEID = 9
DISKS = gpu_node("02:00:00:00:02:03", "127.0.0.1").disks


class Scenario:
    """A running node with guests. `prepare` makes its kind of operation possible, `start` starts one."""

    is_dead = False
    others = 2
    server_type = "nuc"
    own_installations = 0
    """By the owner."""
    lacks = frozenset()
    """The steps of its kind that it does not need. Another scenario does."""

    def __init__(self, world):
        self.world = world
        self.faults = world.lab.directory / "faults"
        self.faults.mkdir()

    async def set_up(self):
        world = self.world
        self.machine = world.node_machine(3, disks=DISKS)
        self.fill_disks()
        await world.register_node(self.machine, server_type=self.server_type)
        await world.power_on_node(self.machine)
        with world.cluster.edit() as state:
            state.nodes[NAME].nodeid = NODEID
            state.ha_resources.append(HaResource(sid="vm:100", node=NAME))
            state.guests += [Guest(vmid=100, node=NAME), Guest(vmid=101, node=NAME)]

    def fill_disks(self):
        self.data = {}

    async def prepare(self):
        """Most kinds can start at any time."""

    async def assist(self):
        """Do what the running operation needs from an operator."""

    def break_step(self, name, fault, moment="before"):
        (self.faults / name).write_text(f"{fault} {moment}")

    @property
    def running(self):
        """The ID of the running operation."""
        return self.world.rows("SELECT max(id) FROM operations WHERE outcome IS NULL")[0][0]

    async def wait(self, step=None):
        """Until the fault of `step` has happened, or the operation has ended."""
        with trio.fail_after(TIMEOUT), self.world.reading():
            while self.running and (step is None or (self.faults / step).exists()):
                await self.assist()
                await trio.sleep(0.2)

    async def after_return(self):
        """Wait until provd has brought back the old system of an operation that has ended early."""

        def is_waiting():
            with closing(sqlite3.connect(self.world.database)) as db:
                db.row_factory = sqlite3.Row
                has_obstacle = any(record.obstacle for record in way_back.everyone(db).values())
                return waiting_hosts(db) and not has_obstacle

        with trio.fail_after(TIMEOUT):
            while is_waiting():
                await trio.sleep(1)
        await self.wait()

    async def after_ha(self):
        """Return the cluster when HA has moved its services. An operation need not wait for that."""
        with trio.fail_after(TIMEOUT):
            while (cluster := self.world.cluster.read()).ha_moves_at:
                await trio.sleep(0.05)
        return cluster

    async def host(self):
        return await self.world.call("GET", HOST)

    async def unfinished(self):
        found = await self.world.call("GET", f"{HOST}/leftovers")
        return {step["step"]: step["message"] for step in found["leftovers"]}

    async def post(self, action, body=None):
        await self.world.call("POST", f"{HOST}/{action}", body, expect=202)


class Rebuild(Scenario):
    """The member also has Ceph, a ZFS pool and data. Its cluster has a QDevice, replicates a guest, and is
    newer than the image."""

    backs_up = False

    async def set_up(self):
        await super().set_up()
        write_file(self.machine.root / "opt/app/data", "for the archive")
        qdevice.set_up(self.world.cluster)
        newer = versions.IMAGE | {"pve-manager": "9.1.9"}
        versions.set_installed(self.world.cluster.machine_root("pve1"), newer)
        versions.publish(self.world.cluster.directory, newer)
        with self.world.cluster.edit() as state:
            state.replication = [ReplicationJob(id="101-0", guest=101, source=NAME, target="pve2")]

    def fill_disks(self):
        self.data = {
            "sda": data_disks.write_data(self.machine, "sda", data_disks.Kind.ZFS, "tank"),
            "sdb": data_disks.write_data(self.machine, "sdb", data_disks.Kind.OSD, "ceph-3"),
        }
        (self.world.cluster.pve / "ceph.conf").touch()
        with self.world.cluster.edit() as state:
            state.ceph_nodes = [NAME]

    async def start(self):
        await self.rebuild()

    async def rebuild(self):
        by_hand = not self.world.node_states().get(NAME)
        if by_hand:
            await self.world.power_off(self.machine)
        await self.post(
            "rebuild", {"force": NAME, "drain": True, "back_up_guests": self.backs_up and not by_hand}
        )
        if by_hand:
            self.world.power_on(self.machine)

    async def recover(self):
        """Take the cheapest way that provd offers, and check that the node is back as itself."""
        await self.after_return()
        host = await self.host()
        if host["retry_until"]:
            await self.post("rejoin")
        elif host["state"] != "ready":
            await self.rebuild()
        elif await self.unfinished():
            await self.post("repair")
        await self.wait()
        cluster = await self.after_ha()
        assert (await self.host())["state"] == "ready"
        assert await self.unfinished() == {}
        assert cluster.nodes[NAME].online is True
        assert cluster.nodes[NAME].nodeid == NODEID
        assert {guest.node for guest in cluster.guests} == {NAME}
        assert cluster.replication == [ReplicationJob(id="101-0", guest=101, source=NAME, target="pve2")]
        assert cluster.nodes[NAME].qdevice
        assert all(data_disks.is_in_use(self.machine, disk) for disk in self.data)
        assert not (self.machine.root / "root/.ssh/authorized_keys2").exists()
        assert self.world.rows("SELECT id FROM snapshots WHERE pinned") == []


FOR_SERVERS = frozenset({"postpone_clients", "start_network_servers", "start_servers", "check_restart"})
FOR_NEW_SYSTEM = frozenset({"add_storage", "take_repository", "compare_nodes"})
"""Only a first installation has all of them. `first_installations` draws those."""
FOR_GPU = frozenset({"check_gpu"})
FOR_FINAL_BACKUPS = frozenset({"bring_back_guests", "return_to_ha"})
FOR_ONLY_NODE = frozenset({"save_cluster", "restart_only_node"})
"""`test_only_node_advice.py` breaks the rebuild of a single node."""
FOR_OLD_SYSTEM = frozenset({"catch_up_old_system", "return_old_system", "release_guests", "mark_ready"})
"""`test_way_back.py` and `test_undone_changes.py` have the return of an old system."""
FOR_MANUAL_INSTALL = frozenset(
    step.name
    for step in (
        TAKE_OVER,
        *ADAPT,
        offline_install.CHECK_INTERNET,
        offline_install.CATCH_UP,
        offline_install.AWAIT,
    )
)
"""`test_manual_install.py` breaks the take-over of an installed system."""


class RebuildWithFinalBackup(Rebuild):
    """A guest cannot migrate."""

    lacks = (
        Rebuild.lacks
        | FOR_ONLY_NODE
        | FOR_MANUAL_INSTALL
        | FOR_SERVERS
        | FOR_NEW_SYSTEM
        | FOR_GPU
        | {"restore_guests"}
    )
    backs_up = True

    async def set_up(self):
        await super().set_up()
        with self.world.cluster.edit() as state:
            state.guests.append(with_gpu(102, NAME))

    async def recover(self):
        await super().recover()
        assert self.world.cluster.read().guests[-1].status == "running"


class RolledRebuild(Rebuild):
    """A rollout backs up no guests."""

    lacks = RebuildWithFinalBackup.lacks | FOR_FINAL_BACKUPS | {"leave_ha", "back_up_guests"}


class Rejoin(Rebuild):
    lacks = (
        FOR_MANUAL_INSTALL | FOR_FINAL_BACKUPS | FOR_SERVERS | FOR_NEW_SYSTEM | FOR_GPU | {"restore_guests"}
    )

    async def prepare(self):
        if not (await self.host())["retry_until"]:
            self.break_step("log_in", "fail")
            await self.rebuild()
            await self.wait()

    async def start(self):
        await self.post("rejoin")


class Replace(Rebuild):
    """The system disk dies before each attempt: in a maintenance, so that guests and replicas must return."""

    disks = 0
    lacks = FOR_MANUAL_INSTALL | FOR_FINAL_BACKUPS | FOR_SERVERS | FOR_NEW_SYSTEM | FOR_GPU

    async def prepare(self):
        if (await self.host())["state"] == "ready" and not await self.unfinished():
            await self.post("maintenance")
            await self.wait()

    async def rebuild(self):
        if self.world.node_states().get(NAME):
            await self.world.client.post(f"{HOST}/snapshots")  # Pinned settings still win.
        with self.world.cluster.edit() as state:
            for guest in state.guests:
                guest.status = "stopped"
        await self.world.power_off(self.machine)
        self.disks += 1
        self.machine.replace_disk("nvme0n1", serial=f"NEWDISK{self.disks}")
        await self.post(
            "replace", {"old_system_is_off": True, "force": ["ha"], "accept_untested": ["ceph", "qdevice"]}
        )
        self.is_dead = True

    async def assist(self):
        if self.is_dead and self.world.rows("SELECT state FROM hosts") == [("pxe_ready",)]:
            self.is_dead = False
            self.world.power_on(self.machine)

    async def recover(self):
        if self.is_dead:
            await self.rebuild()
            await self.wait()
        await super().recover()


class ManualInstallation(Rebuild):
    """The owner installs once, with another name, address and SSH port. Each attempt takes that system."""

    lacks = KINDS[Kind.REPLACE].steps.keys() - {
        *(FOR_MANUAL_INSTALL - {offline_install.CATCH_UP.name}),
        "confirm_dead",
        "renew_key",
        "remove_dead",
        "restore_network",
        "join",
    }
    manual_install = None

    async def prepare(self):
        if self.manual_install is not None:
            return
        await self.post("maintenance")
        await self.wait()
        await self.world.call("POST", f"{HOST}/snapshots")
        await self.world.power_off(self.machine)
        self.machine.replace_disk("nvme0n1", serial="NEWDISK")
        ip = f"{self.machine.ip.rpartition('.')[0]}.99"
        self.manual_install = await self.world.install_by_hand(self.machine, ip=ip, ssh_port=free_port())
        self.is_dead = True
        self.own_installations = 1

    async def rebuild(self):
        manual_install = await self.world.with_fingerprint(
            self.manual_install | {"address": PveRoot(self.machine.root).read().ip}
        )
        consent = {"old_system_is_off": True, "accept_untested": ["ceph", "qdevice"]}
        await self.post("replace", {"onto": manual_install, **consent})


class Repair(Rebuild):
    lacks = FOR_OLD_SYSTEM | {"take_repository"}  # A rebuilt node keeps the repository of its old system.

    async def prepare(self):
        if not await self.unfinished():
            for name in {step.name for step in REPAIRS} - self.lacks - {"wait_for_quorum", "verify_member"}:
                self.break_step(name, "incomplete")
            await self.rebuild()
            await self.wait()
            for unused in self.faults.iterdir():
                unused.unlink()
                if (
                    unused.name
                    not in KINDS[Kind.REBUILD].steps.keys() - RebuildWithFinalBackup.lacks - FOR_FINAL_BACKUPS
                ):
                    self.leave_behind(unused.name)

    def leave_behind(self, step):
        """Like a replacement, or a restart in a cluster of two."""
        with self.world.cluster.edit() as state:
            state.profile = "pve92"
        with closing(sqlite3.connect(self.world.database, timeout=TIMEOUT)) as db, db:
            unfinished_steps.put(db, 1, step, "The test has left this.")

    async def start(self):
        await self.post("repair")


class Guests(Scenario):
    """The disk of a guest has died while the node was offline. It has a backup."""

    async def set_up(self):
        await super().set_up()
        backups = {"nas:backup/vzdump-qemu-102-2026_01_01-03_00_00.vma.zst": 1e9}
        with self.world.cluster.edit() as state:
            state.storages.append(
                Storage(storage="nas", type="nfs", content="images,backup", shared=True, backups=backups)
            )
            state.guests.append(Guest(vmid=102, node=NAME, config={"scsi0": "nas:vm-102-disk-0"}))

    async def prepare(self):
        world = self.world
        with world.cluster.edit() as state:
            state.guests[-1].status = "stopped"
            state.guests[-1].lost = ["nas:vm-102-disk-0"]
            state.nodes[NAME].online = False
        await world.call("POST", f"{HOST}/guests/check")
        with world.cluster.edit() as state:
            state.nodes[NAME].online = True
        await world.call("POST", f"{HOST}/guests/check")
        world.begun = len(world.cluster.history())

    async def start(self):
        await self.post("guests", {"guests": [{"vmid": 102, "action": "restore", "start": True}]})

    async def recover(self):
        for row in (await self.world.call("POST", f"{HOST}/guests/check?listed_only=true"))["guests"]:
            task = {"vmid": row["vmid"], "action": row["actions"][0], "start": True}
            await self.post("guests", {"guests": [task]})
            await self.wait()
        guest = self.world.cluster.read().guests[-1]
        assert guest.status == "running"
        assert guest.lost == []


class Failback(Scenario):
    """A guest runs on another node without its stick."""

    async def prepare(self):
        with self.world.cluster.edit() as state:
            ha.move_guest(state, 101, "pve1")
            state.guests[1].config = {}
        left = (("usb0", "host=1a86:7523"),)
        guest = RescuedGuest(vmid=101, kind="qemu", name="", at=now(), settings=dict(left), left=left)
        with closing(sqlite3.connect(self.world.database, timeout=TIMEOUT)) as db, db:
            failback.put(db, 1, guest)

    async def start(self):
        await self.post("return", {})

    async def recover(self):
        if self.world.rows("SELECT vmid FROM rescued_guests"):
            await self.start()
            await self.wait()
        guest = self.world.cluster.read().guests[1]
        assert guest.node == NAME
        assert guest.status == "running"
        assert list(guest.config) == ["usb0"]


class Profile(Repair):
    server_type = "gpu-node"

    def leave_behind(self, step):
        """It has none of these steps."""

    async def start(self):
        if only := (self.faults / "free_repository").exists():
            options = (await self.host())["options"] | {"profile": {"repositories": "no-subscription"}}
            await self.world.call("PATCH", HOST, {"options": options})
        await self.post("apply-profile?only_repository=true" if only else "apply-profile")


class Update(Rebuild):
    """Each attempt finds a newer kernel. An HA service cannot move."""

    kernel = 0
    lacks = frozenset({"disarm_ha", "arm_ha"})

    async def set_up(self):
        await super().set_up()
        self.add_guest_that_stays()

    def add_guest_that_stays(self):
        with self.world.cluster.edit() as state:
            state.guests.append(with_gpu(102, NAME))
            state.ha_resources.append(HaResource(sid="vm:102", node=NAME))

    async def start(self):
        await self.until_up()
        self.offer_kernel()
        await self.post("update", SHUT_DOWN)

    def offer_kernel(self):
        self.kernel += 1
        packages.offer_updates(
            self.machine.root, [(f"proxmox-kernel-7.0.{self.kernel:02}-1-pve-signed", "", "7")]
        )

    async def until_up(self):
        with trio.fail_after(TIMEOUT):
            await self.machine.wait_phase(Phase.IDLE)

    def fill_disks(self):
        super().fill_disks()
        self.data = {}

    async def recover(self):
        await self.until_up()
        if await self.unfinished():
            await self.post("update", SHUT_DOWN)
            await self.wait()
        await self.check_whole()

    async def check_whole(self):
        cluster = await self.after_ha()
        assert await self.unfinished() == {}
        assert {guest.node for guest in cluster.guests} == {NAME}
        assert cluster.ha_maintenance == []
        assert cluster.ceph_noout == []
        assert self.machine.wipes() == 0
        assert {guest.status for guest in cluster.guests} == {"running"}
        assert cluster.ha_disarmed is False
        assert {resource.state for resource in cluster.ha_resources} == {"started"}


class Restart(Update):
    """In a cluster of two, which loses its quorum."""

    action = "restart"
    others = 1
    lacks = frozenset(
        {"suspend_replication", "resume_replication", "hold_ceph", "end_noout", "wait_for_ceph"}
    )

    async def set_up(self):
        await Scenario.set_up(self)
        self.add_guest_that_stays()
        with self.world.cluster.edit() as state:
            state.profile = "pve92"

    def fill_disks(self):
        self.data = {}

    async def start(self):
        await self.until_up()
        if "arm_ha" in await self.unfinished():
            await self.recover()
        await self.post(self.action, SHUT_DOWN)

    async def recover(self):
        await self.until_up()
        left = await self.world.call("GET", f"{HOST}/leftovers")
        if not left["cannot_repair"]:
            await self.post("repair")
            await self.wait()
            left = await self.world.call("GET", f"{HOST}/leftovers")
        if f"`provd host restart {NAME}`" in left["cannot_repair"]:
            await self.post("restart", SHUT_DOWN)
            await self.wait()
        await self.check_whole()


class Maintenance(Update):
    lacks = frozenset()

    def add_guest_that_stays(self):
        """It would block a maintenance."""

    async def start(self):
        await self.post("maintenance")

    async def end(self):
        await self.world.call("DELETE", f"{HOST}/maintenance", expect=202)

    async def recover(self):
        if left := await self.unfinished():
            await (self.end() if "end_maintenance" in left else self.post("repair"))
            await self.wait()
        await self.check_whole()


class Move(Maintenance):
    """The owner starts the old disk again, and goes back to it."""

    add_guest_that_stays = Update.add_guest_that_stays

    async def start(self):
        await self.post("move", {"back_up_guests": True})

    async def assist(self):
        """The clean-up of a cancelled move waits for a node that is off."""
        if self.world.rows("SELECT 1 FROM operations WHERE outcome IS NULL AND ending NOTNULL"):
            await self.start_old_disk()

    async def wait(self, step=None):
        await super().wait(step)
        if not self.running:
            await self.start_old_disk()

    async def start_old_disk(self):
        if not self.world.node_states()[NAME]:
            await self.world.power_off(self.machine)
            await self.world.power_on_node(self.machine)


class Return(Maintenance):
    lacks = FOR_FINAL_BACKUPS | {"move"}

    async def prepare(self):
        if "end_maintenance" not in await self.unfinished():
            await self.recover()
            await self.post("maintenance")
            await self.wait()

    async def start(self):
        await self.end()


class Decommission(Scenario):
    async def start(self):
        if NAME not in self.world.node_states():
            await self.world.power_off(self.machine)
        await self.world.call("DELETE", f"{HOST}?cluster=remove&wipe={NAME}", expect=202)

    async def assist(self):
        query = "SELECT operation_id, name FROM steps WHERE started_at IS NOT NULL AND outcome IS NULL"
        for operation, step in self.world.rows(query):
            path = f"/api/operations/{operation}"
            self.migrate_if_asked(operation)
            if step == "boot_live" and self.machine.phase is Phase.OFF:
                self.world.power_on(self.machine)
            if step == "confirm_disks" and (await self.host())["attention"] == "disks":
                disks = [
                    disk["key"] for disk in (await self.world.call("GET", f"{path}/certificate"))["disks"]
                ]
                await self.world.client.post(f"{path}/disks", json={"hostname": NAME, "disks": disks})

    def migrate_if_asked(self, operation):
        """After a failed attempt, HA can bring its service back when the next one has begun."""
        query = f"SELECT 1 FROM activity WHERE operation_id = {operation} AND message LIKE '%Migrate them%'"
        if self.world.rows(query) and self.world.cluster.read().guests[0].node == NAME:
            with self.world.cluster.edit() as state:
                ha.move_guest(state, 100, "pve1", migrated_at=true_time())

    async def recover(self):
        last = "SELECT outcome FROM operations ORDER BY id DESC LIMIT 1"
        if self.world.rows(last) != [("done",)]:
            await self.start()
            await self.wait()
        assert self.world.rows(last) == [("done",)]
        assert NAME not in self.world.node_states()
        assert all(self.machine.wipes(disk.name) for disk in DISKS)


class Wipe(Decommission):
    async def set_up(self):
        self.machine = self.world.machine(3, disks=DISKS)
        self.fill_disks()
        await self.world.register(self.machine, hostname=NAME)

    async def start(self):
        await self.world.power_off(self.machine)
        await self.post("wipe", {"hostname": NAME})


class Inspection(Wipe):
    async def start(self):
        await self.world.power_off(self.machine)
        await self.post("inspect")

    async def assist(self):
        waits = self.world.rows("SELECT 1 FROM steps WHERE started_at IS NOT NULL AND outcome IS NULL")
        if waits and self.machine.phase is Phase.OFF:
            self.world.power_on(self.machine)

    async def recover(self):
        if self.world.rows("SELECT outcome FROM operations ORDER BY id DESC LIMIT 1") != [("done",)]:
            await self.start()
            await self.wait()
        assert len((await self.world.call("GET", f"{HOST}/inspection"))["disks"]) == len(DISKS)


class Selftest(Scenario):
    async def set_up(self):
        await super().set_up()
        self.world.hypervisor()

    async def start(self):
        await self.world.call("POST", "/api/selftests", {"like": NAME}, expect=202)

    async def wait(self, step=None):
        await super().wait(step)
        if not self.running:
            assert [guest.vmid for guest in self.world.cluster.read().guests] == [100, 101]
            assert self.world.rows("SELECT hostname FROM hosts") == [(NAME,)]

    async def recover(self):
        last = "SELECT outcome FROM operations ORDER BY id DESC LIMIT 1"
        if self.world.rows(last) != [("done",)]:
            await self.start()
            await self.wait()
        assert self.world.rows(last) == [("done",)]
        assert self.machine.wipes() == 0


class Rehearsal(Restart):
    action = "rehearse"


SCENARIOS = {
    Kind.REHEARSAL: Rehearsal,
    Kind.REBUILD: RebuildWithFinalBackup,
    Kind.REJOIN: Rejoin,
    Kind.REPLACE: Replace,
    Kind.REPAIR: Repair,
    Kind.PROFILE: Profile,
    Kind.DECOMMISSION: Decommission,
    Kind.WIPE: Wipe,
    Kind.INSPECTION: Inspection,
    Kind.UPDATE: Update,
    Kind.REBOOT: Restart,
    Kind.MAINTENANCE: Maintenance,
    Kind.MOVE: Move,
    Kind.END_MAINTENANCE: Return,
    Kind.RESCUE: Guests,
    Kind.FAILBACK: Failback,
    Kind.SELFTEST: Selftest,
}
