"""A Ceph node before and after its rebuild. `ceph` answers like Ceph 16, where these commands were tried."""

import json
from pathlib import Path

import pytest

from provd.domain.errors import ProfileFailed
from provd.host_os.ceph import osds
from support.fake_root import FakeRoot

CEPH = """
cd "$PROVD_ROOT/run"
case "$*" in
    "osd ls-tree pve3") printf '4\\n5\\n';;
    "mgr stat --format json") echo '{"epoch":6,"available":true,"active_name":"pve3","num_standby":1}';;
    "osd ok-to-stop 4 5")
        if [ -e degraded ]; then
            rm -f "$(cat degraded)"
            echo "Error EBUSY: unsafe to stop osd(s) at this time" >&2
            exit 16
        fi;;
    "osd tree-from pve3 down") [ ! -e starting ] || echo ' 4 hdd 1.0 osd.4 down'; rm -f starting;;
esac
"""


@pytest.fixture
def host(tmp_path: Path) -> FakeRoot:
    host = FakeRoot(tmp_path)
    host.program("ceph", CEPH)
    host.program("hostname", "echo pve3.example.org\n")
    host.program("pveceph", 'rmdir "$PROVD_ROOT/var/lib/ceph/$1/ceph-$3" 2>/dev/null; exit 0\n')
    host.program("ceph-volume")
    host.program("sleep")
    host.put("etc/pve/corosync.conf", "")
    host.put("etc/pve/ceph.conf", "[global]\n")
    for daemon in ("mon", "mgr"):
        (tmp_path / f"var/lib/ceph/{daemon}/ceph-pve3").mkdir(parents=True)
    return host


async def test_ceph_does_without_the_host(host: FakeRoot) -> None:
    """As soon as no data would become unavailable. Its monitor and manager are removed."""
    host.put("run/degraded", "degraded")
    with pytest.raises(ProfileFailed, match="unsafe to stop"):
        await osds.check_safe(host.run)
    await osds.stop_ceph(host.run, await osds.check_safe(host.run))
    changes = [call for call in host.calls() if "set-group" in call or call.startswith("pveceph")]
    assert changes == [
        "ceph osd set-group noout pve3",
        "pveceph mon destroy pve3",
        "pveceph mgr destroy pve3",
    ]


NODES = {
    "mon": {"pve1": ["pve1"], "pve2.lan": ["b"]},
    "osd": {"pve1": [0], "pve2.lan": [1, 2], "pve4": [9]},
    "mgr": {"pve2.lan": ["pve2"]},
}


async def test_ceph_is_asked_about_all_absent_nodes_together(host):
    answer(host, "node ls", f"echo '{json.dumps(NODES)}'")
    with pytest.raises(ProfileFailed, match="no other node has a manager"):
        await osds.check_safe(host.run, others=await osds.services_on(host.run, {"pve2"}))
    answer(host, "node ls", f"echo '{json.dumps(NODES | {'mgr': {'pve1': ['pve1']}})}'")
    others = await osds.services_on(host.run, {"Pve2", "pve5"})
    assert await osds.check_safe(host.run, keeps_monitor=True, others=others) == ["4", "5"]
    assert {"ceph osd ok-to-stop 1 2 4 5", "ceph mon ok-to-stop pve3 b"} <= set(host.calls())


@pytest.mark.parametrize("reply", ["exit 1", "true", "echo []", """echo '{"mon": ["pve2"]}'"""])
async def test_an_unclear_list_of_services_is_an_objection(host, reply):
    answer(host, "node ls", reply)
    with pytest.raises(ProfileFailed):
        await osds.services_on(host.run, {"pve2"})


async def test_a_host_without_ceph(host: FakeRoot) -> None:
    (host.root / "etc/pve/ceph.conf").unlink()
    for daemon in ("mon", "mgr"):
        (host.root / f"var/lib/ceph/{daemon}/ceph-pve3").rmdir()

    await osds.stop_ceph(host.run, await osds.check_safe(host.run))
    assert host.calls() == []


async def test_the_osds_return(host: FakeRoot) -> None:
    """Data moves again only when all of them are up."""
    (host.root / "var/lib/ceph/mon/ceph-pve3").rmdir()
    host.put("run/starting", "")
    assert await osds.start_ceph("squid", ["mon", "mgr"], "enterprise")(host.run) == "osd.4 osd.5"
    changes = [call for call in host.calls() if not call.startswith(("hostname", "sleep", "ceph osd ls"))]
    assert changes == [
        "ceph-volume lvm activate --all",
        "pveceph mon create",
        "ceph osd tree-from pve3 down",
        "ceph osd tree-from pve3 down",
        "ceph osd unset-group noout pve3",
    ]


def answer(host, command, reply):
    host.program("ceph", f'case "$*" in "{command}"*) {reply}; exit;; esac\n{CEPH}')


@pytest.mark.parametrize(
    ("command", "reply", "problem"),
    [
        *(
            (command, "exit 124", f"ceph {command}.* did not answer in time")
            for command in ("osd ls-tree", "osd ok-to-stop", "mon ok-to-rm", "mds ok-to-stop", "mgr stat")
        ),
        ("osd ls-tree", "echo 'error connecting to the cluster' >&2; exit 1", "error connecting"),
        ("mds ok-to-stop pve3", "echo 'Error EBUSY: no standby' >&2; exit 16", "EBUSY"),
        ("mgr stat", """echo '{"active_name":"pve3","num_standby":0}'""", "no other node has a manager"),
        ("mgr stat", "true", "no active manager"),
    ],
)
async def test_only_a_clear_yes_is_safe(host, command, reply, problem):
    (host.root / "var/lib/ceph/mds/ceph-pve3").mkdir(parents=True)
    answer(host, command, reply)
    with pytest.raises(ProfileFailed, match=problem):
        await osds.check_safe(host.run)


async def test_osds_outside_the_bucket_of_the_host_count(host):
    (host.root / "var/lib/ceph/osd/ceph-7").mkdir(parents=True)
    assert await osds.check_safe(host.run) == ["4", "5", "7"]


async def test_a_node_without_osds_has_no_noout(host):
    answer(host, "osd ls-tree", "exit 2")
    await osds.stop_ceph(host.run, await osds.check_safe(host.run))
    assert await osds.start_ceph("squid", ["mon"], "enterprise")(host.run) == ""
    assert (await host.run(osds.end_noout_command("pve3"))).exit_status == 0
    assert not [call for call in host.calls() if "noout" in call]


async def test_osds_are_not_up_because_ceph_is_silent(host):
    answer(host, "osd tree-from", "exit 124")
    with pytest.raises(ProfileFailed, match="did not answer"):
        await osds.start_ceph("squid", [], "enterprise")(host.run)


async def test_each_metadata_server_gets_its_name_back(host):
    (host.root / "var/lib/ceph/mds/ceph-pve3-a").mkdir(parents=True)
    await osds.create_daemons(host.run, ["mds", "mds.pve3-a", "mds.pve3-b"])
    created = [call for call in host.calls() if call.startswith("pveceph")]
    assert created == ["pveceph mds create", "pveceph mds create --name pve3-b"]


async def test_only_the_old_release_of_ceph_is_in_the_sources(host):
    (host.root / "usr/local/bin/ceph-volume").rename(host.root / "ceph-volume")
    host.program("pveceph", '[ "$1" != install ] || mv ceph-volume usr/local/bin\n')
    pve = "URIs: http://download.proxmox.com/debian/pve\nSuites: trixie\n\n"
    file = host.put(
        "etc/apt/sources.list.d/provd-no-subscription.sources", pve.replace("pve", "ceph-tentacle") + pve
    )
    await osds.start_ceph("squid", [], "no-subscription")(host.run)
    assert file.read_text() == pve
