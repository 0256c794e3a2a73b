"""Follows the page "From two files to a node" with its own files and commands, against a real daemon.

A network namespace lets provd use its default ports, so that the files need no other keys. The test starts
the daemon in place of systemd, and reads its output in place of the journal.
"""

import os
import re
import signal
import sys
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
import trio
import yaml
from attrs import define

from components.owner_tools import two_files_lab
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.homelab import CLUSTER_IP, CLUSTER_PASSWORD, ROOT_PASSWORD_HASH
from deploy.lab.installer_image import write_programs
from provd.admin.manual.pages import pages
from support.namespaces import Namespace, appears, bridge, namespaces, needs_namespaces
from support.tiers import needs
from support.timeouts import TIMEOUT

ROOT = Path(__file__).parents[3]
PAGE = pages()["two-files"].text
FILES = dict(re.findall(r"```yaml\n# (\S+)\n(.*?)```", PAGE, re.DOTALL))
_RESTART, DEFINE, *PREPARE, INSTALL, PLAN_REBUILD, REBUILD = re.findall(r"```sh\n(.*?)```", PAGE, re.DOTALL)
START, FOLLOW = INSTALL.split("\n", 1)
[JOURNAL] = re.findall(r"```text\n(.*?)```", pages()["install"].text, re.DOTALL)
MS_01 = ("enp2s0f0np0", "enp2s0f1np1", "enp87s0", "enp88s0")
"""The two SFP+ ports and the two RJ45 ports."""
SECOND_TYPE = "{display_name: NUC, boot_disk: /dev/sda, hostname_prefix: nuc}"
PRELUDE = f"""set -eo pipefail
sudo() {{ {sys.executable} -m "$@"; }}
"""


def test_the_files_have_only_the_basic_keys():
    sections = yaml.safe_load(FILES["provisioning.yaml"])
    assert {name: list(keys) for name, keys in sections.items()} == {
        "server": ["public_url"],
        "pxe": ["enabled", "interface", "subnet"],
        "proxmox": ["existing_node", "join_fingerprint"],
        "credentials": ["root_password_hash"],
        "infrastructure": ["base_url", "server_type_map"],
    }
    [server_type] = yaml.safe_load(FILES["server-types.yaml"])["server_types"].values()
    assert list(server_type) == ["display_name", "boot_disk", "gpu", "hostname_prefix"]


@define
class Owner:
    directory: Path
    network: Namespace
    environment: dict
    lab: trio.Process
    daemon: trio.Process | None = None

    async def type(self, commands, answer=""):
        """Return the output. The variables and functions stay for the next commands."""
        script = f"{PRELUDE}touch shell; . ./shell\n{commands}\n"
        script += "{ declare -p TOKEN host operation choices; declare -f; } >shell 2>/dev/null || true"
        with trio.fail_after(TIMEOUT):
            done = await trio.run_process(
                self.network.command("bash", "-c", script),
                stdin=f"{answer}\n".encode(),
                capture_stdout=True,
                cwd=self.directory,
                env=self.environment,
            )
        print(done.stdout.decode())
        return done.stdout.decode()

    def reset_machine(self):
        self.lab.send_signal(signal.SIGUSR1)

    async def logged(self, pattern):
        return await appears(self.daemon, self.directory / "provd.log", pattern)

    def erased_disks(self):
        return [counter.stem for counter in self.directory.glob("machine/disks/*.wipes")]


def booting_from(port):
    return [port, *(other for other in MS_01 if other != port)]


def write_files(directory, management_nic, has_second_type):
    own_values = {
        "192.168.1.11": CLUSTER_IP,
        "192.168.1.20": "127.0.0.1",
        "FINGERPRINT": Cluster.open(directory / "cluster").fingerprint("pve1"),
        "HASH": ROOT_PASSWORD_HASH,
    }
    if management_nic:
        own_values["# management_nic: enp87s0"] = f"management_nic: {management_nic}"
    if has_second_type:
        own_values["server_types:"] = f"server_types:\n  nuc: {SECOND_TYPE}"
    for name, text in FILES.items():
        (directory / name).write_text(re.sub("|".join(own_values), lambda found: own_values[found[0]], text))


@asynccontextmanager
async def installing(directory, cards, management_nic=None, *, with_pve2=False):
    """Yield an owner who has followed the page until the machine boots.

    `with_pve2` adds the node to rebuild, and a second server type, so that it gets the type `imported`.
    """
    write_programs(directory / "programs")
    environment = {
        "PATH": os.environ["PATH"],
        "PROVD_LIVE_PROGRAMS": f"{directory}/programs",
        "PYTHONPATH": f"{ROOT}:{ROOT}/tests",
        "PROVD_CONFIG": f"{directory}/provisioning.yaml",
        "STATE_DIRECTORY": f"{directory}/state",
        "RUNTIME_DIRECTORY": f"{directory}/run",
    }
    lab_command = (sys.executable, "-um", two_files_lab.__name__, str(directory), *cards)
    if with_pve2:
        lab_command += (two_files_lab.WITH_PVE2,)
    serve = (sys.executable, "-m", "provd", "serve")
    with namespaces("home") as (network,):
        bridge(network, "eno1", "192.168.1.100/24")
        async with network.process(*lab_command, log=directory / "lab.log", env=environment) as lab:
            await appears(lab, directory / "lab.log", "the lab runs")
            write_files(directory, management_nic, has_second_type=with_pve2)
            owner = Owner(directory, network, environment, lab)
            async with network.process(*serve, log=directory / "provd.log", env=environment) as owner.daemon:
                await owner.logged("sign-in")
                mirror = f"http://127.0.0.1:{two_files_lab.MIRROR_PORT}/iso"
                await owner.type(f"{DEFINE}sudo provd settings set proxmox.iso_mirror {mirror}")
                await owner.logged("(?s)applying the changed settings.*listening on")
                await owner.type("".join([*PREPARE, START]), CLUSTER_PASSWORD)
                owner.reset_machine()
                yield owner


@needs_namespaces
@needs("jq", "sshd")
async def test_the_page_ends_with_a_rebuilt_node_that_has_its_guests_and_is_in_the_inventory(tmp_path):
    async with installing(tmp_path, booting_from("enp87s0"), with_pve2=True) as owner:
        assert await owner.type(FOLLOW) == "pve-ms1: done\n"
        types = await owner.type("api hosts | jq -r '.hosts[] | .hostname + \" \" + .server_type'")
        assert "pve2 imported" in types.splitlines()

        plan = await owner.type(PLAN_REBUILD)
        assert plan.splitlines()[-1].startswith("erases: /dev/nvme0n1")
        assert await owner.type(REBUILD) == "pve2: done\n"
        assert [counter.stem for counter in tmp_path.glob("pve2/disks/*.wipes")] == ["nvme0n1"]
        guests = Cluster.open(tmp_path / "cluster").read().guests
        assert [(guest.node, guest.status) for guest in guests] == [("pve2", "running")] * 2
        await owner.logged("pve2 is in the inventory")
        for sample in JOURNAL.splitlines():
            await owner.logged(re.escape(sample).replace("…", ".*"))


@needs_namespaces
@needs("jq", "sshd")
@pytest.mark.parametrize(("port", "management_nic"), [("enp88s0", None), ("enp2s0f1np1", "enp2s0")])
async def test_the_page_leads_to_a_node_in_cluster_and_inventory(tmp_path, port, management_nic):
    async with installing(tmp_path, booting_from(port), management_nic) as owner:
        printed = await owner.type(FOLLOW)
        assert printed.splitlines()[-1] == "pve-ms1: done"
        assert Cluster.open(tmp_path / "cluster").read().nodes["pve-ms1"].online
        await owner.logged("pve-ms1 is in the inventory")


@needs_namespaces
@needs("jq", "sshd")
async def test_a_machine_that_boots_from_another_card_is_installed_after_the_advice(tmp_path):
    cards = ["enp87s0", "enp2s0f0np0", "enp2s0f1np1", "enp88s0"]
    async with installing(tmp_path, cards, "enp2s0") as owner:
        refusal = await owner.logged("was rejected: .*")
        assert "remove this optional key" in refusal
        assert [card for card in cards if card not in refusal] == []
        assert owner.erased_disks() == []

        await owner.type("sed -i /management_nic/d server-types.yaml")
        await owner.logged("reloaded server-types.yaml")
        owner.reset_machine()
        printed = await owner.type(FOLLOW)
        assert printed.splitlines()[-1] == "pve-ms1: done"
        assert owner.erased_disks() == ["nvme0n1"]
