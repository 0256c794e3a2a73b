"""The shell script that creates a cluster, on a simulated machine."""

from ipaddress import ip_address

import pytest

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.node.machine import install_pve_tools
from provd.cluster.create.commands import create_command, parse_created
from provd.system.keys import KeyPair
from support.fake_root import FakeRoot

ADDRESS = "127.77.0.1"
KEY = KeyPair.generate("provd")
CREATE = create_command("homelab", [ip_address(ADDRESS)], KEY)


@pytest.fixture
def cluster(tmp_path):
    return Cluster.create_empty(tmp_path / "cluster")


@pytest.fixture
def host(tmp_path, cluster):
    install_pve_tools(tmp_path / "root", cluster_dir=cluster.directory, hostname="pve1", ip=ADDRESS)
    return FakeRoot(tmp_path / "root")


async def test_waits_until_the_cluster_file_system_is_writable(cluster, host):
    """Corosync has quorum some seconds earlier."""
    with cluster.edit() as state:
        state.timings.pmxcfs_connects = 2
    done = await host.run(CREATE)
    assert done.exit_status == 0, done
    assert parse_created(done.stdout).fingerprint == cluster.fingerprint("pve1")
    assert KEY.public_line in cluster.authorized_keys()


async def test_a_failure_names_its_cause_and_can_be_retried(cluster, host):
    with cluster.edit() as state:
        state.faults.corosync_fails = True
    failed = await host.run(CREATE)
    assert failed.exit_status != 0
    assert "Job for corosync.service failed" in failed.last_lines
    assert "failed: exit code 1" in failed.last_lines

    with cluster.edit() as state:
        state.faults.corosync_fails = False
    done = await host.run(CREATE)
    assert done.exit_status == 0, done
    assert cluster.read().quorate
