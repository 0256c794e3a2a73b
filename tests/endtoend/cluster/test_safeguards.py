"""A member stays as it is if something that its rebuild relies on is missing."""

from deploy.lab.machine.data_disks import Kind, write_data
from endtoend.cluster.membership_plan import _disks
from endtoend.world import open_world
from fake_root import FakeRoot


async def test_a_member_stays_if_its_settings_cannot_be_saved(tmp_path):
    """A Ceph node stays even if its rebuild is forced, and it cannot be removed."""
    async with open_world(tmp_path, members=2, trusted=True) as world:
        await world.start()
        machine = world.member_machine(3, disks=_disks(3))
        host = await world.register_member(machine)
        await world.power_on_member(machine)
        FakeRoot(machine.root).program("tar", "echo 'No space left on device' >&2; exit 2\n")
        plain = await world.until_over(await world.rebuild(host))

        write_data(machine, "sdb", Kind.OSD, "ceph-3")
        (world.cluster.pve / "ceph.conf").touch()
        with world.cluster.edit() as state:
            state.ceph_nodes = ["pve3"]
        forced = await world.until_over(await world.rebuild(host, force="pve3"))

        for over in (plain, forced):
            assert over["outcome"] == "failed"
            assert "No space left on device" in over["detail"]
        refused = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=409)
        assert "pve3 runs Ceph" in refused["detail"]
        assert (machine.wipes(), world.member_states()["pve3"]) == (0, True)
