"""What `record.py` runs inside the export of a release."""

import io
import json
import os
import re
import shutil
import sqlite3
import sys
import tarfile
import zlib
from contextlib import asynccontextmanager, closing
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

import httpx
import trio
from nacl.secret import Aead

import provd
from deploy.lab.cluster.node.machine import Machine as NodeMachine
from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.cluster.storage import contents
from deploy.lab.installer_image import write_installer_iso
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.machine import Phase
from deploy.lab.machine.packages import KERNEL, offer_updates
from deploy.lab.machine.root_directory import write_file
from scenarios.compat import snapshots
from scenarios.recovery.faulty_programs import faulty, held
from scenarios.recovery.guest_tasks import add_guests, order
from scenarios.recovery.rescued_guests import add_guests as add_returning_guests
from scenarios.replace.lost_nodes import add_container, destroy
from support.daemon.world import Machine, open_world

OUT = Path("recorded")
SECONDS = 900
NOT_RECORDED = ("usr/local/", "etc/ssh/", "root/.ssh/", "var/log/", "var/lib/apt/repository")
UNDO_FILES = "priv/provd-paused-replication/*.json"
REBOOT_FILES = (
    "etc/corosync/authkey.units-of-provd",
    "etc/systemd/system/*/provd-*",
    "var/lib/provd-start-guests",
)
"""What provd writes on a node before it reboots it."""
LISTS = ("hosts", "operations", "activity?limit=1000", "sightings", "images", "images/uploads")
OPTIONS = {
    "address": {"cidr": "192.0.2.13/24", "gateway": "192.0.2.1", "dns": "192.0.2.53"},
    "filesystem": "zfs",
    "raid": "raid1",
    "disks": ["/dev/sda", "/dev/sdb"],
    "timezone": "Europe/Vienna",
    "keyboard": "de",
    "country": "at",
    "mailto": "root@example.org",
    "domain": "example.org",
    "discovery": "boot-server",
    "local_boot": "sanboot",
    "loader": "ipxe.efi",
    "links": ["198.51.100.13"],
    "nodeid": "1",
}

tokens = {}
"""Those in the files that a machine booted last: of the `iso`, and of the `live` system."""


def watch_tokens():
    lab = sys.modules[Machine.__module__]
    network_boot = lab.network_boot
    fetch_order = lab.Installer.fetch_order

    async def boot(*arguments, **more):
        boots = await network_boot(*arguments, **more)
        for image in boots.initrds if boots else ():
            for name, pattern in (("iso", rb'\ntoken = "([^"]+)"'), ("live", rb"\btoken='?([0-9a-f]{32})")):
                if found := re.search(pattern, image.content):
                    tokens[name] = found[1].decode()
        return boots

    async def fetch(installer, url, token=None, **more):
        tokens["iso"] = token or tokens["iso"]  # The lab of 0.1.0 does not read it from the ISO.
        return await fetch_order(installer, url, token=tokens["iso"], **more)

    lab.network_boot = boot
    lab.Installer.fetch_order = fetch


@asynccontextmanager
async def running(nodes=2):
    with TemporaryDirectory() as directory, trio.fail_after(SECONDS):
        async with open_world(Path(directory), nodes=nodes, trusted=True) as world:
            snapshots.empty_state(world)
            world.configure(lambda document: document["proxmox"].update(installer_url=""))
            await world.start()
            write_installer_iso(iso := Path(directory, "pve.iso"))
            await world.call("POST", "/api/images", {"path": str(iso)}, expect=202)
            (await copy_when(world, "images")).close()
            yield world


async def copy_when(world, condition):
    """A copy of the database, as soon as `SELECT … FROM condition` finds a row."""
    copy = sqlite3.connect(":memory:")
    with closing(sqlite3.connect(world.lab.directory / "state/provd.db")) as db:
        while True:
            db.execute("BEGIN")
            if db.execute(f"SELECT 1 FROM {condition}").fetchall():
                db.backup(copy)
                return copy
            db.rollback()
            await trio.sleep(0.005)


async def take(world, name, condition="operations WHERE outcome IS NULL", readers=(), **more):
    """Save a snapshot as soon as `condition` holds. At that moment, each of `readers` returns more of it."""
    with closing(await copy_when(world, condition)) as db:
        cluster = world.cluster.read()
        for read in readers:
            more |= read()
        trim_settings(db)
        schema, rows = snapshots.dump(db)
    lab = {
        "members": list(cluster.nodes),
        "guests": {guest.vmid: guest.node for guest in cluster.guests},
        "maintenance": cluster.ha_maintenance,
    }
    snapshots.save(OUT / f"{name}.yaml", {**lab, **more, "rows": rows}, world.lab.directory)
    (OUT / "schema.sql").write_text(schema)


def read_volumes(world):
    state = json.loads(world.cluster.read().dump())
    pve = world.cluster.pve
    contents = {key: state[key] for key in ("guests", "volumes", "storages", "replication", "ha_resources")}
    kept = (*pve.glob("nodes/*/*/*.conf.*"), *pve.glob(UNDO_FILES))
    files = {str(file.relative_to(pve)): file.read_text() for file in kept}
    return {"contents": json.dumps(contents), "cluster_files": files}


async def take_with_volumes(world, name, *condition):
    """Take a snapshot that also has the guests' settings and data, and provd's files in /etc/pve."""
    await take(world, f"stopped/{name}", *condition, readers=[partial(read_volumes, world)])


def trim_settings(db):
    """The saved programs, logs and SSH files of a simulated machine have paths of the recording computer."""
    box = Aead(snapshots.SEALING_KEY)
    table = "snapshots"
    context_of = "seal_context"
    if db.execute("SELECT * FROM sqlite_master WHERE name = 'saved_settings'").fetchall():
        table = "saved_settings"
        context_of = "'saved_settings/' || operation_id"
    query = (
        f"SELECT rowid, CAST({context_of} AS BLOB), sealed_archive FROM {table} WHERE sealed_archive NOT NULL"
    )
    for number, context, sealed in db.execute(query).fetchall():
        trimmed = io.BytesIO()
        with (
            tarfile.open(fileobj=io.BytesIO(box.decrypt(sealed, aad=context))) as old,
            tarfile.open(fileobj=trimmed, mode="w:gz") as new,
        ):
            for file in old:
                if file.isfile() and not file.name.startswith(NOT_RECORDED):
                    new.addfile(file, old.extractfile(file))
        sealed = bytes(box.encrypt(trimmed.getvalue(), aad=context))
        db.execute(f"UPDATE {table} SET sealed_archive = ? WHERE rowid = ?", (sealed, number))
    if db.execute("SELECT * FROM sqlite_master WHERE name = 'trees'").fetchall():
        trim_trees(db, box)


def trim_trees(db, box):
    """Gives each tree a new list in one chunk."""
    chunks = dict(db.execute("SELECT id, sealed FROM chunks").fetchall())
    db.execute("DELETE FROM tree_chunks")
    for tree, root in db.execute("SELECT id, sealed_root FROM trees WHERE sealed_root NOT NULL").fetchall():
        ids = re.findall(b"(?s).{16}", box.decrypt(root, aad=f"trees/{tree}".encode()))
        parts = [
            zlib.decompress(box.decrypt(chunks[chunk], aad=f"chunks/{chunk.hex()}".encode())) for chunk in ids
        ]
        lines = b"".join(parts).splitlines(keepends=True)
        kept = [line for line in lines if not json.loads(line)[0].startswith(NOT_RECORDED)]
        new = os.urandom(16)
        sealed = box.encrypt(zlib.compress(b"".join(kept)), aad=f"chunks/{new.hex()}".encode())
        db.execute("INSERT INTO chunks VALUES (?, ?)", (new, bytes(sealed)))
        root = bytes(box.encrypt(new, aad=f"trees/{tree}".encode()))
        db.execute("UPDATE trees SET sealed_root = ? WHERE id = ?", (root, tree))
        used = {new, *(bytes.fromhex(chunk) for line in kept for chunk in json.loads(line)[-1])}
        db.executemany("INSERT INTO tree_chunks VALUES (?, ?)", [(tree, chunk) for chunk in used])
    db.execute("DELETE FROM chunks WHERE id NOT IN (SELECT chunk_id FROM tree_chunks)")


def keep_installation(world, machine, name):
    """The answer file and the first-boot script that the machine got in operation 1."""
    [(sealed,)] = world.rows("SELECT sealed_answer FROM operations WHERE id = 1")
    files = {
        "url": world.public_url,
        "iso_token": tokens["iso"],
        "answer": Aead(snapshots.SEALING_KEY).decrypt(sealed, aad=b"operations/1/answer").decode(),
        "script": (machine.root / "var/lib/proxmox-first-boot/proxmox-first-boot").read_text(),
    }
    snapshots.save(OUT / f"installation-{name}.yaml", files, world.lab.directory)


def guests_away(world):
    """Return the condition that the release has recorded a guest that it migrates."""
    tables = world.rows("SELECT name FROM sqlite_master WHERE name IN ('moved_guests', 'guests_away')")
    return tables[0][0] if tables else "holds WHERE kind = 'guest_away'"


def set_fault(world, name, value):
    with world.cluster.edit() as state:
        setattr(state.faults, name, value)


async def cluster_node(world):
    machine = world.node_machine(3, pace=0.3)
    host = await world.register_node(machine)
    await world.power_on_node(machine)
    return machine, host


async def run_command(world, *words):
    ended = await trio.run_process(
        [sys.executable, "-m", "provd", *words, "--config", world.lab.configuration],
        env={**os.environ, "RUNTIME_DIRECTORY": str(world.lab.directory / "run")},
        capture_stdout=True,
        check=False,
    )
    return ended.returncode, ended.stdout.decode()


async def rebuild():
    """Of a node, which passes through all states."""
    async with running() as world:
        machine, host = await cluster_node(world)
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3"))
        set_fault(world, "lock_busy", True)
        operation = await world.rebuild(host, drain=True)
        await take(world, "stopped/rebuild-draining", guests_away(world))
        await take(world, "stopped/rebuild-pxe_ready", "hosts WHERE state = 'pxe_ready'")
        set_fault(world, "lock_busy", False)
        for state in ("pxe_booted", "installing", "installed", "first_boot", "joining"):
            await take(world, f"stopped/rebuild-{state}", f"hosts WHERE state = '{state}'")
            if state == "installed":  # The script deletes its token when it has run.
                keep_installation(world, machine, "rebuild")
        set_fault(world, "udp_blocked", True)

        # The host finishes its join while provd is stopped.
        join = machine.root / "run/provd-join-1"
        await printed(join, "waiting for quorum")
        await world.kill()
        set_fault(world, "udp_blocked", False)
        await printed(join, "joined")
        files = {file.name: file.read_text() for file in join.iterdir() if file.name != "pid"}
        await take(world, "stopped/rebuild-joined", join=files)
        await world.start()
        await take(world, "stopped/rebuild-returning", "operations WHERE ending = 'done' AND outcome IS NULL")
        assert (await world.until_over(operation))["outcome"] == "done"


async def node_with_guests(world):
    """VM 100 migrates live. CT 101 stays on the node, and is off during its reboot."""
    machine, host = await cluster_node(world)
    add_container(world, 101, "pve3")
    with world.cluster.edit() as state:
        state.guests.append(Guest(vmid=100, node="pve3"))
        contents.write(state, "pve3", "local-lvm:vm-101-disk-0", "last write")
    return machine, host


def read_old_system(root):
    files = {
        str(file.relative_to(root)): file.read_text().replace(str(root), snapshots.NODE_ROOT)
        for pattern in REBOOT_FILES
        for file in root.glob(pattern)
    }
    old_system = {
        "files": files,
        "key_name": snapshots.corosync_key(root).name,
        "disabled_units": NodeMachine(root).read().disabled_units,
        "digests": snapshots.digests(root),
    }
    return {"old_system": old_system}


async def take_with_old_system(world, name, machine, condition):
    """Take a snapshot that also has what provd has changed on the disk of a node before its reboot."""
    readers = [partial(read_volumes, world), partial(read_old_system, machine.root)]
    await take(world, f"stopped/{name}", condition, readers)


async def rebuild_before_boot():
    """The node is disabled and rebooted. Its cluster still lists it, and it has not yet booted by PXE."""

    async with running() as world:
        machine, host = await cluster_node(world)
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3"))
        machine.pace = SECONDS  # It stays in its firmware.
        await world.rebuild(host, drain=True)
        await machine.wait_phase(Phase.FIRMWARE)
        waits = "steps WHERE name = 'boot' AND started_at NOT NULL"
        await take_with_old_system(world, "rebuild-disabled", machine, waits)


async def rehearsal():
    """The node has been rebooted, and has not yet booted by PXE."""

    async with running() as world:
        machine, _ = await node_with_guests(world)
        machine.pace = SECONDS  # It stays in its firmware.
        await world.call("POST", "/api/hosts/1/rehearse", {"shut_down_guests": True}, expect=202)
        await machine.wait_phase(Phase.FIRMWARE)
        waits = "steps WHERE name = 'rehearse_installer' AND started_at NOT NULL"
        await take_with_old_system(world, "rehearsal", machine, waits)


async def failed_boot():
    """The node hangs in its boot loader, so its rebuild has failed. provd waits for its old system.

    When that boots, a repair enables it again, and has yet to return its guests.
    """

    async with running() as world:
        machine, host = await node_with_guests(world)
        machine.faults = Faults(hangs_in="loader")
        operation = await world.rebuild(host, drain=True, back_up_guests=True)
        await machine.wait_phase(Phase.HANGING)
        await world.set_deadline((await world.host(host))["state"], 1)
        assert (await world.until_over(operation))["outcome"] == "failed"
        await take_with_old_system(world, "failed-boot", machine, "ways_back")

        machine.faults = Faults()
        await world.power_off(machine)
        await world.power_on_node(machine)
        await take_with_old_system(world, "repair-guests", machine, running_after("return_old_system"))


def running_after(step):
    """Return the condition that an operation has finished this step, and still runs."""
    return (
        f"steps JOIN operations ON id = operation_id WHERE name = '{step}' "
        "AND steps.outcome = 'done' AND operations.outcome IS NULL"
    )


async def rebuild_with_final_backup():
    """The node is disabled and rebooted. VM 100 has migrated, and CT 101 has its final backup."""
    async with running() as world:
        machine, host = await node_with_guests(world)
        machine.pace = SECONDS  # It stays in its firmware.
        await world.rebuild(host, drain=True, back_up_guests=True)
        await machine.wait_phase(Phase.FIRMWARE)
        waits = "steps WHERE name = 'boot' AND started_at NOT NULL"
        await take_with_old_system(world, "rebuild-backed-up", machine, waits)


async def reboot():
    """The node reboots. VM 100 has migrated, and CT 101 is shut down."""
    async with running() as world:
        machine, _ = await node_with_guests(world)
        machine.pace = SECONDS  # It stays in its firmware.
        await world.call("POST", "/api/hosts/1/restart", {"shut_down_guests": True}, expect=202)
        await machine.wait_phase(Phase.FIRMWARE)
        await take_with_old_system(world, "reboot", machine, running_after("restart_member"))


async def drained_nodes():
    """Each operation has migrated VM 100 away, and has not ended."""
    for name, method, path, body in (
        ("update", "POST", "/update", {}),
        ("maintenance", "POST", "/maintenance", {}),
        ("move", "POST", "/move", {}),
        ("decommission", "DELETE", "?cluster=remove", None),
    ):
        async with running() as world:
            machine, _ = await cluster_node(world)
            with world.cluster.edit() as state:
                state.guests.append(Guest(vmid=100, node="pve3"))
            offer_updates(machine.root, KERNEL)
            await world.call(method, f"/api/hosts/1{path}", body, expect=202)
            await take_with_volumes(world, f"{name}-drained", running_after("move_guests"))


async def replacement_with_guest():
    """CT 101 was lost with the disk, and is to come back from its backup."""
    async with running() as world:
        machine, _ = await cluster_node(world)
        add_container(world, 101, "pve3")
        await world.call("POST", "/api/hosts/1/snapshots")
        await destroy(world, machine)
        body = {"old_system_is_off": True, "restore_guests": [101]}
        await world.call("POST", "/api/hosts/1/replace", body, expect=202)
        await take_with_volumes(world, "replacement-guest", "hosts WHERE state = 'pxe_ready'")


async def printed(directory, words):
    while not any(words in file.read_text() for file in directory.glob("*")):
        await trio.sleep(0.02)


async def rejoin():
    async with running() as world:
        machine = world.machine(3, pace=0.3)
        host = await world.register(machine, hostname="pve3")
        set_fault(world, "corosync_fails", True)
        operation = await world.rebuild(host)
        world.power_on(machine)
        (await copy_when(world, "hosts WHERE state = 'installed'")).close()
        keep_installation(world, machine, "rejoin")
        assert (await world.until_over(operation))["outcome"] == "failed"
        await world.call("POST", "/api/hosts/1/rejoin", expect=202)
        await take(world, "stopped/rejoin")


async def decommission():
    async with running() as world:
        await cluster_node(world)
        set_fault(world, "lock_busy", True)
        await world.call("DELETE", "/api/hosts/1?cluster=remove", expect=202)
        await take(world, "stopped/decommission", "departures WHERE stage = 'released'")


async def profile_and_rollout():
    async with running() as world:
        _, host = await cluster_node(world)
        await world.until_over(await world.rebuild(host))
        await world.call("PATCH", "/api/hosts/1", {"options": {"profile": {"ntp": ["ntp.example.org"]}}})
        operation = await world.call("POST", "/api/hosts/1/apply-profile", expect=202)
        await take(world, "stopped/profile")
        await world.until_over(operation)
        await world.call("POST", "/api/cluster/renewal", {}, expect=202)
        await take(world, "stopped/renewal")


async def update_and_maintenance():

    async with running() as world:
        machine, _ = await cluster_node(world)
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3"))
        await world.until_over(await world.call("POST", "/api/hosts/1/maintenance", {}, expect=202))
        await take(world, "stopped/maintenance", guests_away(world))
        operation = await world.call("DELETE", "/api/hosts/1/maintenance", expect=202)
        await take(world, "stopped/maintenance-ending")
        await world.until_over(operation)
        offer_updates(machine.root, KERNEL)
        await world.call("POST", "/api/hosts/1/update", {}, expect=202)
        await take(world, "stopped/update")


async def restart_rollout():
    async with running() as world:
        await cluster_node(world)
        await world.call("POST", "/api/cluster/restart", {}, expect=202)
        await take(world, "stopped/restart-rollout")


async def dead_node():
    """Guest 103 starts from its replica, which sets the data on its node aside."""

    async with running() as world:
        machine, _ = await cluster_node(world)
        add_guests(world.cluster)
        with world.cluster.edit() as state:
            state.guests = [guest for guest in state.guests if guest.vmid == 103]
            state.replication = [job for job in state.replication if job.guest == 103]
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        await world.call("POST", "/api/hosts/1/guests/check")
        assert (await order(world, 103, "replica"))["outcome"] == "done"
        await take(world, "stopped/replica-started", "leftovers")


async def replacement():
    async with running() as world:
        machine, _ = await cluster_node(world)
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        await world.call("POST", "/api/hosts/1/replace", {"old_system_is_off": True}, expect=202)
        await take(world, "stopped/replacement-started")
        await take(world, "stopped/replacement-pxe_ready", "hosts WHERE state = 'pxe_ready'")


async def rescue_and_return():
    """CT 102 comes from its backup and VM 103 from its replica. Their newer volumes survive on pve3."""

    async with running() as world:
        machine, _ = await cluster_node(world)
        with world.cluster.edit() as state:
            add_returning_guests(state)
            state.guests = [guest for guest in state.guests if guest.vmid != 105]
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        words = ("host", "rescue", "pve3", "--old-system-is-off", "--accept-missing", "--yes")
        async with held([node.root for node in world.nodes.values()], "pct", "start*") as reached:
            assert (await run_command(world, *words))[0] == 0
            await reached()
            await take_with_volumes(world, "rescue")
        assert (await world.until_over({"id": 1}))["outcome"] == "done"
        await take_with_volumes(world, "rescued", "rescued_guests")

        await world.power_on_node(machine)
        async with held([machine.root], "pct", "shutdown*") as reached:
            operation = await world.call("POST", "/api/hosts/1/return", {}, expect=202)
            await take_with_volumes(world, "homecoming-started")
            await reached()
            await take_with_volumes(world, "homecoming-migrated")
        assert (await world.until_over(operation))["outcome"] == "done"
        await take_with_volumes(world, "old-volumes", "spare_volumes")


async def move():
    """VM 100 migrates. VM 102 cannot, and gets a final backup."""

    async with running() as world:
        await cluster_node(world)
        with world.cluster.edit() as state:
            state.storages += [
                Storage(storage="fast", type="lvmthin", nodes=["pve3"]),
                Storage(storage="nas", type="nfs", content="backup", shared=True),
            ]
            config = {"scsi0": "fast:vm-102-disk-0,size=1G", "usb0": "host=1a86:7523"}
            state.guests += [Guest(vmid=100, node="pve3"), Guest(vmid=102, node="pve3", config=config)]
            contents.write(state, "pve3", "fast:vm-102-disk-0", "last write")
        operation = await world.call("POST", "/api/hosts/1/move", {"back_up_guests": True}, expect=202)
        await take_with_volumes(world, "move-started")
        assert (await world.until_over(operation))["outcome"] == "done"
        await take_with_volumes(world, "move-waiting", "leftovers")


async def take_with_system(world, name, machine):
    """Take a snapshot that also has the temporary key on a manually installed system."""
    files = {
        path: (machine.root / path).read_text() for path in ("etc/machine-id", "root/.ssh/authorized_keys2")
    }
    await take(world, f"stopped/{name}", system_files=files)


async def addition():
    async with running() as world:
        manual_install = await world.install_by_hand(machine := world.machine(3), "pve3")
        await world.call(
            "POST", "/api/fresh-system/join", {"onto": manual_install, "server_type": "nuc"}, expect=202
        )
        await take_with_system(world, "addition", machine)


async def manual_replacement():
    async with running() as world:
        machine, _ = await cluster_node(world)
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        machine.replace_disk("nvme0n1", serial="NEWDISK1")
        body = {"onto": await world.install_by_hand(machine, "pve3"), "old_system_is_off": True}
        await world.call("POST", "/api/hosts/1/replace", body, expect=202)
        await take_with_system(world, "replacement-onto", machine)


async def selftest():
    async with running() as world:
        await cluster_node(world)
        world.hypervisor()
        await world.call("POST", "/api/selftests", {"like": "pve3"}, expect=202)
        await take(world, "stopped/selftest")


async def saved_files():
    """A rebuild leaves saved settings and an archive."""

    files = {
        "snapshot": {"etc/cron.d/backup": "0 3 * * * root backup\n"},
        "archive": {"opt/app/data": "only in the archive\n"},
    }
    async with running() as world:
        machine, host = await cluster_node(world)
        for path, text in (files["snapshot"] | files["archive"]).items():
            write_file(machine.root / path, text)
        await world.call("POST", "/api/hosts/1/snapshots")
        assert (await world.until_over(await world.rebuild(host)))["outcome"] == "done"
        sources = await world.call("GET", "/api/hosts/1/files/sources")
        await world.stop()
        with closing(sqlite3.connect(world.database.with_name("archives.db"))) as db:
            trim_trees(db, Aead(snapshots.SEALING_KEY))
            archives = "".join(snapshots.dump(db))
        await take(world, "stopped/saved-files", "snapshots", files=files, sources=sources, archives=archives)


async def repair():
    """A profile change could not install its package."""

    async with running() as world:
        machine, _ = await cluster_node(world)
        await world.call("POST", "/api/cluster/import", {})
        await world.call("PATCH", "/api/hosts/1", {"options": {"profile": {"packages": ["htop"]}}})
        with faulty(machine.root, "apt-get", "*", "exit 100"):
            await world.until_over(await world.call("POST", "/api/hosts/1/apply-profile", expect=202))
        await world.call("POST", "/api/hosts/1/repair", expect=202)
        await take(world, "stopped/repair")


async def recovery_copy():
    """With a node, a stored setting and a running inspection."""
    async with running() as world:
        await cluster_node(world)
        await world.register(world.machine(4), hostname="spare")
        await world.call("PATCH", "/api/settings", {"settings": {"install.country": "de"}})
        key = (await world.call("POST", "/api/recovery/key"))["recovery_key"]
        await world.call("PUT", "/api/recovery", {"recovery_key": key})
        await world.call("POST", "/api/hosts/2/inspect", expect=202)
        await take(world, "stopped/inspection")
        assert (await run_command(world, "recovery", "download", OUT / "recovery.copy"))[0] == 0
        hosts = await world.call("GET", "/api/hosts")
        snapshots.save(OUT / "recovery.yaml", {"key": key, **hosts}, world.lab.directory)


async def create_cluster():
    async with running(nodes=0) as world:
        await world.register(world.machine(3), hostname="pve3")
        await world.call("POST", "/api/cluster/create", {"name": "home", "hosts": [1]}, expect=202)
        await take(world, "stopped/create")


async def wipe():
    async with running() as world:
        machine = world.machine(3)
        machine.faults.disk_stalls = True
        await world.register(machine, hostname="pve3")
        operation = await world.call("POST", "/api/hosts/1/wipe", {"hostname": "pve3"}, expect=202)
        await take(world, "stopped/wipe-waiting")
        world.power_on(machine)
        await world.reported(operation, "wipe.undecided")
        [disk] = (await world.call("GET", "/api/operations/1/certificate"))["disks"]
        await world.call("POST", "/api/operations/1/disks", {"hostname": "pve3", "disks": [disk["key"]]})
        report = {"token": tokens["live"], "disk": Path(disk["device"]).name}
        await take(world, "stopped/wipe-erasing", "activity WHERE event = 'wipe.disk'", **report)


async def data():
    """Something of each kind that users keep in provd."""
    async with (
        running() as world,
        httpx.AsyncClient(base_url=world.lab.public_url, trust_env=False) as browser,
    ):
        run = partial(run_command, world)
        _, built = await world.whole_rebuild(world.machine(1))
        assert built["outcome"] == "done"
        await world.rebuild(await world.register(world.machine(2)))
        await world.call("POST", "/api/operations/2/cancel")
        newer = {"profile": {"packages": ["htop"]}}
        await world.register(world.machine(3), options=OPTIONS | newer)
        await world.rebuild(await world.register(world.machine(4)))
        await world.call("PUT", "/api/hosts/1/protection", {"reason": "it has the photos"})
        await browser.get("/ipxe/02-00-00-00-01-09")
        upload = await world.call(
            "POST", "/api/images/uploads", {"name": "new.iso", "size": 1 << 20}, expect=201
        )
        headers = {"Content-Type": "application/offset+octet-stream", "Upload-Offset": "0"}
        await world.client.patch(f"/api/images/uploads/{upload['id']}", content=b"begin", headers=headers)
        access = {name: (await run("token", "create", name))[1].strip() for name in ("valid", "revoked")}
        await run("token", "revoke", "revoked")
        used, access["link"] = [(await run("sign-in"))[1].strip().partition("token=")[2] for _ in range(2)]
        access["cookie"] = (
            (await browser.post("/sign-in", data={"token": used})).headers["set-cookie"].split(";")[0]
        )

        await world.stop()  # From now on, provd shows only what is stored.
        await world.start()
        lists = {path: await world.call("GET", f"/api/{path}") for path in LISTS}
        await take(world, "data", access=access, lists=lists)
        shutil.make_archive(OUT / "images", "zip", world.lab.directory / "state/images")
        await run("backup", "backup.db")
        with closing(sqlite3.connect("backup.db")) as db:
            snapshots.save(OUT / "backup.yaml", {"rows": snapshots.dump(db)[1]}, world.lab.directory)


if __name__ == "__main__":
    assert Path(provd.__file__).is_relative_to(Path.cwd()), "another provd was imported"
    watch_tokens()
    shutil.copytree("deploy/examples", OUT / "examples", ignore=shutil.ignore_patterns("*.conf"))
    for scenario in (
        data,
        rebuild,
        rejoin,
        decommission,
        profile_and_rollout,
        create_cluster,
        wipe,
        update_and_maintenance,
        recovery_copy,
        restart_rollout,
        dead_node,
        replacement,
        rescue_and_return,
        move,
        addition,
        manual_replacement,
        selftest,
        saved_files,
        repair,
        rebuild_before_boot,
        rehearsal,
        failed_boot,
        rebuild_with_final_backup,
        reboot,
        drained_nodes,
        replacement_with_guest,
    ):
        trio.run(scenario)
