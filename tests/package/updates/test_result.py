"""What two looks at a node say about an update. `nodes/test_update.py` has the real dpkg."""

import fcntl

import pytest
from attrs import evolve

from deploy.lab.machine import packages
from provd.domain.cluster.cluster import Guest
from provd.domain.updates.observations import Observations, interrupted, with_packages
from provd.domain.updates.results import UpdateResult
from provd.updates.result.observe import observe_node
from support.fake_root import FakeRoot

INDEX = "var/log/pve/tasks/index"
GUEST = Guest(vmid=100, kind="qemu", node="pve1", name="files", status="running")
STOPPED = evolve(GUEST, status="stopped")
ELSEWHERE = evolve(GUEST, node="pve2")
CAME_AND_WAS_OFF = [("qmstart", 50), ("qmshutdown", 100), ("qmstart", 135)]


def task(kind, at, status="OK"):
    """It takes 5 s."""
    return f"UPID:pve1:00000001:00000001:{at:08X}:{kind}:100:root@pam: {at + 5:08X} {status}\n"


@pytest.fixture
def node(tmp_path):
    root = FakeRoot(tmp_path)
    for name in ("apt-get", "dpkg", "systemctl"):
        root.program(name)
    root.program("dpkg-query", "echo package installed dpkg amd64 1.22")
    root.put("etc/hosts", "")
    root.put(INDEX, task("qmshutdown", 1) + task("qmstart", 10))
    packages.boot_kernel(tmp_path)
    return root


async def happened(node, tasks, /, guest=GUEST, *, kept_running=False, meanwhile=lambda: None, **later):
    first = await observe_node(node.run, "1")
    meanwhile()
    (node.root / INDEX).rename(node.root / f"{INDEX}.1")
    node.put(INDEX, "".join(task(*listed_task) for listed_task in tasks))
    ran = (guest,) if guest.status == "running" else ()
    looks = Observations(
        node="pve1", run_name="1", first=first, last=await observe_node(node.run, "1"), guests=ran
    )
    found = interrupted(looks, [evolve(guest, **later)], kept_running=kept_running)
    return "".join(map(str, found)).partition("100 (files) ")[2]


@pytest.mark.parametrize(
    ("tasks", "how", "said"),
    [
        ([], {"kept_running": True}, ""),
        ([("qmshutdown", 100, "got timeout")], {"kept_running": True}, ""),
        ([], {}, "may have been interrupted"),
        ([("qmshutdown", 100), ("qmstart", 135, "WARNINGS: 1")], {}, "was off for 40 s"),
        ([("qmstart", 135)], {}, "was off"),
        ([("qmshutdown", 100), ("qmstart", 50)], {}, "was off"),
        ([("qmigrate", 100), ("qmstart", 200)], {}, "migrated live"),
        ([("qmigrate", 100)], {"node": "pve2"}, "migrated live (last seen on pve2)"),
        ([], {"node": "pve2", "kept_running": True}, "may have been interrupted (last seen on pve2)"),
        ([("qmshutdown", 90), ("qmigrate", 100), ("qmstart", 200)], {}, "was restarted to migrate"),
        ([("vzmigrate", 100)], {"guest": evolve(GUEST, kind="lxc")}, "was restarted to migrate"),
        ([], {"guest": evolve(GUEST, kind="lxc", node="pve2"), "node": "pve1"}, "was restarted to migrate"),
        ([], {"guest": evolve(GUEST, node="pve2"), "status": "stopped"}, ""),
        ([], {"status": "stopped", "kept_running": True}, "was not back at the end"),
        ([], {"status": "unknown"}, "was not back at the end"),
        ([("qmreset", 100)], {"kept_running": True}, "was off"),
        ([("qmstart", 50), ("qmigrate", 100), ("qmstart", 200)], {}, "may have been interrupted"),
        (CAME_AND_WAS_OFF, {"guest": STOPPED, "status": "running"}, "was off for 40 s"),
        (CAME_AND_WAS_OFF, {"guest": ELSEWHERE, "node": "pve1"}, "was off for 40 s"),
        (CAME_AND_WAS_OFF[:2], {"guest": STOPPED}, "was not back at the end"),
        (CAME_AND_WAS_OFF[:1], {"guest": STOPPED, "status": "running"}, ""),
        (CAME_AND_WAS_OFF[:1], {"guest": ELSEWHERE, "node": "pve1"}, "migrated live"),
        ([("qmigrate", 100)], {"guest": STOPPED}, ""),
        ([("qmstart", 50), ("qmstop", 60)], {"guest": ELSEWHERE}, ""),
    ],
)
async def test_the_tasks_of_the_node_tell_what_happened_to_a_guest(node, tasks, how, said):
    assert await happened(node, tasks, **how) == said


async def test_a_task_that_still_runs_proves_nothing(node):
    node.put("var/log/pve/tasks/active", f"{task('qmigrate', 100).split()[0]} 0\n")
    assert await happened(node, [], kept_running=True) == "may have been interrupted"


async def test_a_cancelled_restart_can_still_shut_a_guest_down(node):
    with node.put("run/provd-restart-1/lock", "").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert await happened(node, [], kept_running=True) == "may have been interrupted"
    assert await happened(node, [], kept_running=True) == ""


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("run/qemu-server/100.pid", "{}\n"),
        ("proc/net/unix", "0000: 00000002 00000000 00010000 0001 01 {} @/var/lib/lxc/100/command\n"),
    ],
)
async def test_a_guest_can_start_again_without_a_task(node, file, text):
    node.put(file, text.format(7))
    assert await happened(node, [], kept_running=True) == ""
    said = await happened(node, [], kept_running=True, meanwhile=lambda: node.put(file, text.format(8)))
    assert said == "was off"


@pytest.mark.parametrize("query", ["echo package installed dpkg amd64 1.22; exit 2", "exit 0"])
async def test_a_list_that_is_broken_or_empty_is_not_recorded(node, query):
    first = await observe_node(node.run, "1")
    node.program("dpkg-query", query)
    result = with_packages(UpdateResult(), first, await observe_node(node.run, "1"))
    assert result.package_words == "packages not recorded"


async def test_foreign_packages_and_files_of_ucf_and_outside_etc_count(node):
    first = await observe_node(node.run, "1")
    listed = "printf 'package installed %s\\n' 'dpkg amd64 1.22' 'libc6 amd64 2' 'libc6 i386 2'"
    node.program("dpkg-query", f'case "$*" in *Conffiles*) echo " /opt/app.ini 0f";; *) {listed};; esac')
    for name in ("etc/ssh/sshd_config.ucf-dist", "opt/app.ini.dpkg-dist"):
        node.put(name, "")
    result = with_packages(UpdateResult(), first, await observe_node(node.run, "1"))
    assert [package.name for package in result.packages] == ["libc6", "libc6:i386"]
    assert result.kept_files == ("/etc/ssh/sshd_config", "/opt/app.ini")
