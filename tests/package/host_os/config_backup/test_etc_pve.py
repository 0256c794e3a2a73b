"""/etc/pve is saved with a snapshot, and prepared for a cluster of one."""

from datetime import UTC, datetime

import pytest

from package.recovery.forecast import job_lab
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.last_forecast import with_last_forecast
from provd.cluster.last_node.facts import saved_recoveries
from provd.cluster.last_node.steps import REFUSED, SOURCE, WRITE
from provd.domain.errors import ProfileFailed
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.recovery.forecast.result import Failure, NodeForecast, Origin, Scenario
from provd.host_os.config_backup.etc_pve.prepare import HA, KEYS, REPLICATION, STORAGE, ClusterFiles
from provd.host_os.config_backup.etc_pve.save import (
    cluster_changes,
    cluster_part,
    own_part,
    read_cluster_files,
    with_cluster_files,
)
from provd.host_os.config_backup.paths import FileTopic, topic_of
from provd.host_os.config_backup.saved_system import SystemFiles, listing
from provd.host_os.config_backup.storage.tar import Entry
from provd.proxmox.ssh.shell import shell
from support.fake_root import FakeRoot

COROSYNC = """\
nodelist {
  node {
    name: Pve1
    nodeid: 1
  }
  node {
    name: pve2
    nodeid: 2
  }
}
totem {
  cluster_name: home
}
"""
SAVED = {
    "corosync.conf": COROSYNC,
    "cluster-id": "abcdefghijklmnopqrst\n",
    "sdn/.running-config": "{}",
    "priv/storage/my nas.pw": "secret",
    "nodes/Pve1/host.fw": "[OPTIONS]\n",
    "nodes/pve2/host.fw": "[RULES]\n",
    "nodes/Pve1/pve-ssl.key": "old",
    "nodes/Pve1/lxc/101.conf": "#a note\nhostname: wiki\nlock: backup\n\n[before]\nhostname: old\n",
    "nodes/pve2/qemu-server/9000.conf": "name: base\ntemplate: 1\n",
    HA: "ct: 101\n\tstate started\n\tmax_restart 2\n\nvm: 102\n\nvm: 103\n\tstate ignored\n",
    REPLICATION: "local: 101-0\n\ttarget pve2\n\nlocal: 102-0\n\ttarget pve2\n\tdisable\n",
    STORAGE: "rbd: own\n\tpool a\n\nrbd: other\n\tmonhost 192.0.2.9\n\nnfs: nas\n\tserver 192.0.2.8",
    KEYS: "ssh-rsa AAAA root@Pve1\nssh-rsa BBBB renamed\nssh-ed25519 CCCC me@laptop\nssh-rsa D root@nas\n",
}
VOLATILE = (".vmlist", "priv/authkey.key", "priv/lock/a", "ha/manager_status", "nodes/pve2/lrm_status")


def entries(texts):
    return {path: Entry.of(text) for path, text in texts.items()}


async def test_reads_all_but_links_and_what_changes_by_itself(tmp_path):
    root = FakeRoot(tmp_path)
    (tmp_path / "etc/pve").mkdir(parents=True, exist_ok=True)
    with pytest.raises(ProfileFailed):
        await read_cluster_files(root.run)
    for path, text in (SAVED | dict.fromkeys(VOLATILE, "now")).items():
        root.put(f"etc/pve/{path}", text)
    (tmp_path / "etc/pve/local").symlink_to("nodes/Pve1")
    assert {path: file.text for path, file in (await read_cluster_files(root.run)).items()} == SAVED


def test_a_rebuild_sees_only_the_files_of_its_own_node():
    own = entries({"etc/pve/nodes/Pve1/host.fw": "[OPTIONS]\n", "etc/pve/nodes/Pve1/lrm_status": "1"})
    system = SystemFiles({**own, "provd/files": listing(dict.fromkeys(own, 1))})
    stored = with_cluster_files(system, entries(SAVED))
    assert own_part(stored).files == system.files
    assert list(cluster_changes(cluster_part(stored), entries(SAVED))) == []
    [line] = cluster_changes(cluster_part(stored), entries(SAVED | {"user.cfg": "new"}))
    assert line.endswith(": /etc/pve/user.cfg")

    damaged = SystemFiles(
        {path: entry for path, entry in stored.entries.items() if path != f"etc/pve/{STORAGE}"}
    )
    assert cluster_part(system) is None
    assert cluster_part(damaged) is None


def test_nothing_starts_by_itself_and_no_old_system_gets_in():
    saved = ClusterFiles(entries(SAVED))
    assert saved.name == "home"
    assert saved.nodes == ["Pve1", "pve2"]
    assert [(guest.node, guest.vmid, guest.name) for guest in saved.guests] == [
        ("Pve1", 101, "wiki"),
        ("pve2", 9000, "base"),
    ]
    assert {name for name, storage in saved.storages.items() if not storage.is_shared} == {"local"}
    assert [saved.held(path) for path in (HA, REPLICATION, STORAGE)] == [
        ["ct:101 (was started)", "vm:102 (was started)"],
        ["101-0"],
        ["own"],
    ]

    new = ClusterFiles(saved.for_last_node(["BBBB"]))
    assert SAVED.keys() - new.files.keys() == {"cluster-id", "corosync.conf", "nodes/Pve1/pve-ssl.key"}
    assert [new.held(path) for path in (HA, REPLICATION, STORAGE)] == [[], [], []]
    assert new.read(HA).startswith(
        "ct: 101\n\tmax_restart 2\n\tstate ignored\n\nvm: 102\n\tstate ignored\n\n"
    )
    assert new.read(STORAGE) == SAVED[STORAGE].replace("pool a\n", "pool a\n\tdisable 1\n")
    assert new.read(KEYS) == "ssh-ed25519 CCCC me@laptop\nssh-rsa D root@nas\n"
    assert "lock" not in new.read("nodes/Pve1/lxc/101.conf")


@pytest.mark.parametrize(
    "present",
    ["etc/pve/corosync.conf", "etc/corosync/authkey", "etc/pve/nodes/pve1/lxc/7.conf", "etc/hostname"],
)
async def test_is_never_written_to_a_system_that_is_in_use_or_has_another_name(tmp_path, present):
    root = FakeRoot(tmp_path)
    root.program("pvecm")
    for path in ("etc/pve/pve-root-ca.pem", "var/lock/a", "var/lib/pve-cluster/a", f"{SOURCE}/user.cfg"):
        root.put(path, "")
    root.put("etc/hostname", "pve1\n")
    root.put(present, "other\n")
    done = await root.run(shell(WRITE, "pve1", "ssh-ed25519 AAAA", "home"))
    assert done.exit_status == 1
    assert root.calls() == []
    assert not (tmp_path / "etc/pve/user.cfg").exists()


def new_system(directory, *paths):
    root = FakeRoot(directory)
    root.program("pvecm", 'touch "$PROVD_ROOT/etc/pve/corosync.conf"')
    root.program("systemctl")
    for path in ("etc/pve/pve-root-ca.pem", "etc/pve/priv/a", "var/lock/a", "var/lib/pve-cluster/a"):
        root.put(path, "")
    root.put("etc/hostname", "pve1\n")
    for path in paths:
        root.put(f"{SOURCE}/{path}", "saved")
    return root


async def test_refused_files_are_named_and_kept_and_the_rest_is_written(tmp_path):
    root = new_system(tmp_path, "a.cfg", "priv/new id", HA, "z.cfg")
    root.put("etc/pve/priv/new id/in the way", "")
    root.program("cat", f'case "$1" in ./{HA}) echo sa; exit 1 ;; esac; /bin/cat "$@"')
    for _ in range(2):
        done = await root.run(shell(WRITE, "pve1", "ssh-ed25519 AAAA", "home"))
        assert done.exit_status == 0, done.stderr
        assert sorted(done.stdout.splitlines()) == [f"refused {HA}", "refused priv/new id"]
    assert {root.read(path) for path in ("etc/pve/a.cfg", "etc/pve/z.cfg", f"{REFUSED}/{HA}")} == {"saved"}
    assert not (tmp_path / "etc/pve" / HA).exists()


@pytest.mark.parametrize("path", [STORAGE, "priv/pve-root-ca.key", "nodes/pve1/lxc/101.conf"])
async def test_an_essential_file_ends_the_attempt(tmp_path, path):
    root = new_system(tmp_path, path)
    command = shell(WRITE, "pve1", "ssh-ed25519 AAAA", "home")
    root.program("cmp", "exit 1")
    done = await root.run(command)
    assert done.exit_status == 1
    assert f"did not take {path}" in done.stderr
    assert not (tmp_path / "etc/pve/corosync.conf").exists()
    root.program("cmp")
    done = await root.run(command)
    assert done.exit_status == 0
    assert done.stdout == ""
    assert root.read(f"etc/pve/{path}") == "saved"


@pytest.mark.parametrize(
    ("storages", "coverage"), [("", "lost"), ("nfs: nas\n\tcontent backup\n", "unknown")]
)
def test_backups_on_the_system_disk_have_died_with_it(storages, coverage):
    guest = {"nodes/pve1/lxc/101.conf": "rootfs: local:101/vm-101-disk-0.raw\n"}
    saved = ClusterFiles(entries({"corosync.conf": "name: pve1\n", STORAGE: storages, **guest}))
    dead = DeadNode(SystemFiles({"provd/mounts": Entry.of("/ /dev/mapper/pve-root\n")}))
    [found] = saved_recoveries(saved, "pve1", dead, datetime.now(UTC), InfrastructureGuests())
    assert found.recovery_option == coverage


def test_a_mount_point_from_run_is_on_no_disk():
    saved = ClusterFiles(entries({"nodes/pve1/lxc/100.conf": "mp0: /run/agent,mp=/agent\n"}))
    dead = DeadNode(SystemFiles({"provd/mounts": Entry.of("/ /dev/mapper/pve-root\n")}))
    [found] = saved_recoveries(saved, "pve1", dead, datetime.now(UTC), InfrastructureGuests())
    assert "system disk" not in found.message
    assert found.guest.backup_lacks == ()


@pytest.mark.parametrize(
    ("name", "needs_older_backup", "counts"),
    [("web", False, True), ("later", False, False), ("web", True, False)],
)
def test_the_last_forecast_names_the_backup_of_the_same_guest(name, needs_older_backup, counts):
    guest = {"nodes/pve1/lxc/100.conf": f"hostname: {name}\nrootfs: local:100/vm-100-disk-0.raw\n"}
    files = {"corosync.conf": "name: pve1\n", STORAGE: "nfs: nas\n\tcontent backup\n", **guest}
    foreseen = job_lab.guest(Origin.BACKUP, identity="web", needs_older_backup=needs_older_backup)
    scenario = Scenario(failure=Failure.MACHINE, guests=(foreseen,))
    seen = NodeForecast(node="pve1", at=datetime.now(UTC), scenarios=(scenario,))
    saved = ClusterFiles(entries(files))
    at = seen.at + job_lab.DAY
    [found] = saved_recoveries(saved, "pve1", DeadNode(SystemFiles({})), at, InfrastructureGuests())
    found = with_last_forecast(found, [seen], at)
    assert found.recovery_option == "unknown"
    assert ("24 h ago saw the backup nas:backup/b, now 33 h old" in found.message) is counts
    assert bool(found.seen_in_backup) is counts


def test_the_service_of_a_former_provd_is_not_enabled_again():
    assert topic_of("etc/systemd/system/multi-user.target.wants/provd.service") is FileTopic.INSTALLATION
