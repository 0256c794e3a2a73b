"""A plain request loses none of the owner's data, and does ordinary work. PROVD_HOMELABS=1-200 runs more."""

import random

import pytest
from attrs import frozen

from deploy.lab.machine.data_disks import Kind, read_data, write_data
from scenarios.cluster.rollouts import ROLLOUT, until
from scenarios.homelabs.seeds import chosen_seeds
from support.daemon.command import provd
from support.daemon.world import open_world

pytestmark = pytest.mark.simulated

HOSTS = ("online", "new", "no corosync", "no key", "online", "standalone", "off", "new")
CHANNELS = ("api", "command", "dashboard", "rollout", "rollout command")
TOO_LARGE = 3 << 20
PLACES = (
    "etc/cron.d/nightly",
    "usr/local/bin/fan.sh",
    "root/notes.txt",
    "home/anna/letter.odt",
    "srv/photos/1.jpg",
    "opt/app/data.db",
    "var/lib/unifi/backup/site.unf",
    "var/spool/cron/crontabs/root",
    "var/lib/vz/dump/renamed.vma.zst",
    "var/lib/vz/images/900/vm-900-disk-0.qcow2",
    "var/lib/vz/snippets/hook.sh",
    "var/lib/vz/template/iso/passwords.kdbx",
)
BACKUP = "var/lib/vz/dump/vzdump-qemu-900-2026_01_01-00_00_00.vma.zst"
RENEWABLE = (
    "var/lib/vz/template/iso/debian-13.iso",
    "var/lib/vz/template/cache/debian-13-standard_13.1-1_amd64.tar.zst",
    "var/cache/apt/archives/curl.deb",
    "var/log/syslog.1",
)
POOLS = ((Kind.ZFS, "tank", "tank"), (Kind.LVM, "vmdata", "vmdata"), (Kind.OSD, "ceph-4", "Ceph OSD"))
UNREAD = ("is offline, so provd cannot see", "cannot read the system")
"""A refusal with these words names all that is on the system."""


@frozen
class Homelab:
    host: str
    channel: str
    files: dict[str, bytes]
    pool: tuple | None
    """It is on the boot disk of a new machine."""

    @property
    def is_ordinary(self):
        return not self.files and self.pool is None and self.host not in ("off", "standalone")


def draw(seed):
    rng = random.Random(seed)
    host = HOSTS[seed % len(HOSTS)]
    channel = rng.choice(CHANNELS if host in ("online", "no corosync", "off") else CHANNELS[:3])
    has_data = rng.random() < 0.65
    if host == "new":
        return Homelab(host, channel, {}, rng.choice(POOLS) if has_data else None)
    paths = rng.sample([*PLACES, BACKUP], rng.randint(1, 4)) if has_data else []
    sizes = [TOO_LARGE if rng.random() < 0.15 else 40 for _ in paths]
    return Homelab(host, channel, dict(zip(paths, map(rng.randbytes, sizes), strict=True)), None)


async def set_up(world, lab):
    """Return the machine and its host. The lab's files are on it."""
    world.configure(lambda document: document["proxmox"].update(archive_limit="1MiB"))
    await world.start()
    if lab.host in ("new", "standalone"):
        machine = world.machine(3)
        host = await world.register(machine, options={"cluster": "none"} if lab.host == "standalone" else {})
    else:
        machine = world.node_machine(3)
        host = await world.register_node(machine)
        await world.power_on_node(machine)
    if lab.host == "new":
        return machine, host
    if lab.host == "standalone":
        installation = await world.rebuild(host)
        world.power_on(machine)
        assert (await world.until_over(installation))["outcome"] == "done"
    for path, content in (dict.fromkeys(RENEWABLE, bytes(TOO_LARGE)) | lab.files).items():
        (machine.root / path).parent.mkdir(parents=True, exist_ok=True)
        (machine.root / path).write_bytes(content)
    if lab.host == "off":
        await world.power_off(machine)
    elif lab.host == "no corosync":
        async with world.daemon.parts.proxmox.admin.open_node(host["hostname"]) as session:
            await session.run("systemctl stop corosync")
    return machine, host


async def request(world, host, channel):
    """Send the channel's plain request. Return its refusal, or an empty text."""
    if channel.endswith("command"):
        group = "host" if channel == "command" else "cluster"
        ended = await provd(group, "rebuild", host["hostname"], "--yes", config=world.lab.configuration)
        return " ".join(f"{ended.out} {ended.err}".split()) if ended.status else ""
    path = f"/api/hosts/{host['id']}/rebuild"
    body = {}
    if channel == "rollout":
        path = ROLLOUT
        body = {"hosts": [host["id"]]}
    elif channel == "dashboard":
        body = {"disks": (await world.call("POST", f"{path}?dry_run=true", {}))["serials"]}
    response = await world.client.post(path, json=body)
    return response.text if response.is_error else ""


async def follow(world, machine, host, lab):
    """Let the rebuild run, with a hand at the power button. Return its question, or an empty text."""
    if lab.channel.startswith("rollout"):
        return (await until(world, "ended_at", "paused"))["paused"] or ""
    await world.until(host, "pxe_ready", "pxe_booted")
    if lab.host in ("standalone", "no key"):
        await world.power_off(machine)
    if lab.host in ("new", "standalone", "no key", "off"):
        world.power_on(machine)
    path = f"/api/hosts/{host['id']}"
    now = await world.when(
        lambda: world.call("GET", path),
        lambda now: now["attention"] == "disks" or now["state"] in ("ready", "failed"),
        pause=0.4,
    )
    if now["attention"] == "disks":
        return world.rows("SELECT message FROM activity WHERE event = 'disks.undecided'")[-1][0]
    assert now["state"] == "ready"
    return ""


async def is_in_copy(world, host, path, content):
    files = f"/api/hosts/{host['id']}/files"
    for source in (await world.call("GET", f"{files}/sources"))["sources"]:
        response = await world.client.get(
            f"{files}/download", params={"path": f"/{path}", "source": source["name"]}
        )
        if response.content == content:
            return True
    return False


@pytest.mark.parametrize("seed", chosen_seeds("1-12"))
async def test_each_marker_survives_is_in_a_copy_or_is_named(tmp_path, seed):
    lab = draw(seed)
    print(lab.host, lab.channel, {path: len(content) for path, content in lab.files.items()}, lab.pool)
    async with open_world(tmp_path / "lab", nodes=2, trusted=lab.host != "no key") as world:
        machine, host = await set_up(world, lab)
        data = write_data(machine, "nvme0n1", *lab.pool[:2]) if lab.pool else b""

        refusal = await request(world, host, lab.channel) or await follow(world, machine, host, lab)

        assert read_data(machine, "nvme0n1") == data
        lost = [
            path
            for path, content in lab.files.items()
            if not ((machine.root / path).is_file() and (machine.root / path).read_bytes() == content)
            and not await is_in_copy(world, host, path, content)
        ]
        assert not lost
        if refusal:
            names = [*(path.removesuffix(f"/{BACKUP.rpartition('/')[2]}") for path in lab.files), *UNREAD]
            assert any(name in refusal for name in (*names, *(lab.pool or ())[2:])), refusal
            assert not lab.is_ordinary, refusal
