"""Brings today's simulated lab into the situation of a snapshot. Its host is pve3, on machine 3."""

import json
import re
from datetime import timedelta

import trio
from quart_trio import QuartTrio

from deploy.lab.cluster.node import shadow
from deploy.lab.cluster.node.machine import Machine as NodeMachine
from deploy.lab.cluster.state import ClusterState, Guest
from deploy.lab.homelab import CLUSTER_PASSWORD
from deploy.lab.machine.machine import Phase
from deploy.lab.machine.root_directory import write_file
from provd.store.database import now
from provd.web.http import server
from scenarios.compat import snapshots
from support.timeouts import TIMEOUT

CARDS = {"enp2s0": "02:00:00:00:01:03", "wlp0s20f3": "12:00:00:00:01:03"}
LOCAL_DISK = "#!ipxe\nexit\n"
INSTALLER = """#!ipxe
kernel /file proxmox-start-auto-installer
initrd /file
initrd /file proxmox.iso
boot
"""


def with_new_expiry(text):
    """Return `text` with a temporary SSH key that expires tomorrow."""
    return re.sub(r'expiry-time="\d+', f'expiry-time="{now() + timedelta(days=1):%Y%m%d%H%M}', text)


class Replay:
    """A small web server repeats what the release had sent. Later requests wait for the new provd."""

    def __init__(self, world, release, name):
        self.world = world
        self.release = release
        self.snapshot = snapshots.load(release / f"stopped/{name}.yaml")
        self.machine = None
        self.responses = {"ipxe": LOCAL_DISK}

    async def serve(self):
        app = QuartTrio(__name__)

        @app.route("/<path:path>", methods=["GET", "POST"])
        async def respond(path):
            name = "ipxe" if path.startswith("ipxe/") else path.rpartition("/")[2]
            response = self.responses.get(name, "")
            self.responses["ipxe"] = LOCAL_DISK
            if "answer" not in self.responses:  # All further requests are for the new provd.
                self.machine.public_url = self.world.public_url
            return response

        [(_, port)] = await self.world.nursery.start(server.serve, app, [server.listen("127.0.0.1:0")])
        self.url = f"http://127.0.0.1:{port}"

    async def boot(self, until=Phase.IDLE):
        self.machine.public_url = self.url
        self.world.power_on(self.machine)
        with trio.fail_after(TIMEOUT):
            await self.machine.wait_phase(until)

    async def run_node(self):
        self.machine = self.world.node_machine(3)
        await self.boot()

    def prepare_old_system(self):
        """The node is off, and its disk is as the release has left it before the reboot."""
        self.machine = self.world.node_machine(3)
        root = self.machine.root
        old_system = self.snapshot["old_system"]
        key = snapshots.corosync_key(root)
        key.rename(key.with_name(old_system["key_name"]))
        for path, text in old_system["files"].items():
            write_file(root / path, text.replace(f"{snapshots.NODE_ROOT}/", f"{root}/"))
        with NodeMachine(root).edit() as node:
            node.disabled_units = old_system["disabled_units"]
        for name, digest in snapshots.digests(root).items():
            self.snapshot["rows"] = self.snapshot["rows"].replace(old_system["digests"][name], digest)

    async def install(self, name, state):
        """Let the machine get as far as `state`, with the answer file and the script of the release."""
        files = snapshots.load(self.release / f"installation-{name}.yaml")
        # From 0.9.0 on, the cluster lists the old system until the installer has its answer file.
        is_listed = state in ("pxe_booted", "installing") and "pve3" in self.snapshot["members"]
        self.machine = self.world.node_machine(3) if is_listed else self.world.machine(3)
        self.world.judge.is_replaying = True
        self.responses = {"ipxe": INSTALLER, "file": f'\ntoken = "{files["iso_token"]}"\n'}
        if state == "pxe_booted":
            await self.boot(Phase.INSTALLER)
            return
        ahead = {"installing": ("installed", "phone-home"), "installed": ("phone-home",)}.get(state, ())
        for request, text in (("answer", files["answer"]), ("first-boot-script", files["script"])):
            for later in ahead:
                path = f"/api/hosts/1/{later}"
                text = text.replace(files["url"] + path, f"NEW_URL{path}")
            text = text.replace(files["url"], self.url).replace("NEW_URL", self.world.public_url)
            self.responses[request] = with_new_expiry(text)
        phases = {"installing": Phase.INSTALLER, "installed": Phase.INSTALLED_SYSTEM}
        await self.boot(phases.get(state, Phase.IDLE))
        if state in ("joining", "joined") and "'restore_network'" in self.snapshot["rows"]:
            self.pin_card_names()
        if "configuration backup: the root password" in self.snapshot["rows"]:
            shadow.write(self.machine.root, shadow.hashed(CLUSTER_PASSWORD))

    async def install_by_hand(self):
        """Start a manually installed system, to which the release has added its temporary key."""
        await self.machine.install_by_hand("pve3", "typed-in-the-installer")
        await self.boot()
        for path, text in self.snapshot["system_files"].items():
            write_file(self.machine.root / path, with_new_expiry(text), 0o600)

    def pin_card_names(self):
        """A release with the step `restore_network` has written these files before the join."""
        directory = self.machine.root / "usr/local/lib/systemd/network"
        directory.mkdir(parents=True, exist_ok=True)
        for name, mac in CARDS.items():
            text = f"[Match]\nMACAddress={mac}\nType=ether\n\n[Link]\nName={name}\n"
            (directory / f"50-pmx-{name}.link").write_text(text)

    async def join(self):
        """The installed machine becomes a node, and has the files that the join of the release left."""
        machine = self.machine
        await self.world.power_off(machine)
        self.world.cluster.add_cluster_node("pve3", machine.ip, online=False, root=machine.root)
        await self.boot()
        directory = machine.root / "run/provd-join-1"
        directory.mkdir()
        for name, text in self.snapshot.get("join", {}).items():
            (directory / name).write_text(text)

    async def update(self):
        """Start today's provd with the state of the release."""
        world = self.world
        snapshot = self.snapshot
        assert list(world.node_states()) == snapshot["members"]
        with world.cluster.edit() as state:
            state.guests = [Guest(vmid=vmid, node=node) for vmid, node in snapshot["guests"].items()]
            state.ha_maintenance = snapshot["maintenance"]
            contents = snapshot.get("contents", {})
            recorded = ClusterState.load(json.loads(state.dump()) | contents)
            for key in contents:
                setattr(state, key, getattr(recorded, key))
        for path, text in snapshot.get("cluster_files", {}).items():
            write_file(world.cluster.pve / path, text)
        snapshots.write_state(world, self.release, snapshot)
        world.judge.is_replaying = False
        world.judge.consent.is_state_inherited = True
        await world.start()
