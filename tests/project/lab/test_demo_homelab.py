"""The homelab of the demo behaves as its pages say."""

import subprocess
import sys

import pytest
import trio

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.node.machine import environment_of
from deploy.lab.cluster.storage import contents
from deploy.lab.demo import guests
from deploy.lab.demo.mailbox import Mailbox
from deploy.lab.demo.steps import Step, Wish
from deploy.lab.homelab import Lab
from deploy.lab.machine.packages import NEW_KERNEL


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    directory = tmp_path_factory.mktemp("demo")
    subprocess.run([sys.executable, "-m", "deploy.lab", "prepare", directory, "--port", "1"], check=True)
    return Lab.open(directory)


def test_a_visitor_backs_up_the_forgotten_guest(lab):
    cluster = Cluster.open(lab.cluster_dir)
    assert guests.without_job(cluster) == "VM 113 (test)"
    guests.close_gap(cluster)
    assert guests.without_job(cluster) == ""
    [backup] = contents.storage_of(cluster.read(), "nas").backups
    assert contents.guest_in(backup) == guests.FORGOTTEN


@pytest.mark.parametrize(("guest", "wish"), [("test", Wish.BACK_UP), ("", "")])
def test_a_backup_is_only_made_while_the_bar_offers_it(tmp_path, guest, wish):
    mailbox = Mailbox(tmp_path)
    mailbox.show(Step("", wish=Wish.DIE, guest_to_back_up=guest))
    mailbox.ask(Wish.BACK_UP)
    assert mailbox.wish() == wish


async def test_a_new_system_is_offered_the_newer_kernel(lab):
    machine = lab.machine(lab.specs[0], pace=0, say=None)
    await machine.install_by_hand("nuc1", "typed-in-the-installer")
    command = [machine.root / "usr/local/bin/apt-get", "-s", "dist-upgrade"]
    plan = await trio.run_process(command, env=environment_of(machine.root), capture_stdout=True)
    assert f"Inst proxmox-kernel-{NEW_KERNEL}" in plan.stdout.decode()
