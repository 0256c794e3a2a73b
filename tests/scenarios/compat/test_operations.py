"""An operation that 0.9.0 or a later release has started finishes after an update."""

from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, offer_updates, running_kernel
from provd.domain.activity import Event
from scenarios.compat.stopped_operations import FIRST_ONE, continued, finish, replayed, stopped


async def assert_rebuilt(world, replay):
    assert (await world.host(FIRST_ONE))["state"] == "ready"
    assert world.node_states()["pve3"]
    assert replay.machine.wipes() == 1
    assert not (replay.machine.root / "root/.ssh/authorized_keys2").exists()
    cluster = world.cluster.read()
    assert {guest.vmid: guest.node for guest in cluster.guests} == dict.fromkeys(
        replay.snapshot["guests"], "pve3"
    )
    assert cluster.ha_maintenance == []


@continued("rebuild-draining", "rebuild-pxe_ready")
async def test_a_node_that_still_runs_is_rebuilt(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await finish(replay)
        await assert_rebuilt(world, replay)


@continued("rebuild-disabled")
async def test_a_disabled_node_boots_the_installer(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        replay.prepare_old_system()
        await replay.update()
        world.power_on(replay.machine)
        await finish(replay)
        await assert_rebuilt(world, replay)


@continued("rebuild-pxe_booted")
async def test_an_installer_without_an_answer_file_gets_one(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.install("rebuild", "pxe_booted")
        await replay.update()
        await finish(replay)
        await assert_rebuilt(world, replay)


@continued(
    "rebuild-installing", "rebuild-installed", "rebuild-first_boot", "rebuild-joining", "rebuild-joined"
)
async def test_an_erased_machine_becomes_a_node(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.install("rebuild", file.stem.removeprefix("rebuild-"))
        if "join" in replay.snapshot:
            await replay.join()
        await replay.update()
        await finish(replay)
        await assert_rebuilt(world, replay)


@continued("rebuild-returning")
async def test_the_guests_return(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await finish(replay)
        assert [guest.node for guest in world.cluster.read().guests] == ["pve3"]
        assert replay.machine.wipes() == 0


@continued("rejoin")
async def test_a_rejoin_uses_the_key_of_the_failed_rebuild(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.install("rejoin", "first_boot")
        await replay.update()
        await finish(replay, {"id": 2})
        await assert_rebuilt(world, replay)


@continued("decommission")
async def test_a_node_is_removed(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await finish(replay)
        assert list(world.node_states()) == ["pve1", "pve2"]
        assert replay.machine.wipes() == 0
        await world.call("GET", "/api/hosts/1", expect=404)


@continued("profile")
async def test_a_profile_is_applied(tmp_path, file):
    async with replayed(tmp_path, file) as (_, replay):
        await replay.run_node()
        await replay.update()
        await finish(replay, {"id": 2})
        assert "ntp.example.org" in (replay.machine.root / "etc/chrony/sources.d/provd.sources").read_text()


@continued("renewal")
async def test_a_rollout_ends(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await finish(replay, {"id": 3})
        await assert_rebuilt(world, replay)
        await world.when(
            lambda: world.call("GET", "/api/cluster/renewal"), lambda now: now["renewal"]["ended_at"]
        )


@stopped("maintenance")
async def test_a_maintenance_can_be_ended(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        assert (await world.call("GET", "/api/hosts/1/updates"))["maintenance"]
        await finish(replay, await world.call("DELETE", "/api/hosts/1/maintenance", expect=202))
        cluster = world.cluster.read()
        assert [guest.node for guest in cluster.guests] == ["pve3"]
        assert cluster.ha_maintenance == []


@continued("update")
async def test_a_node_is_updated(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        offer_updates(replay.machine.root, KERNEL)
        await replay.update()
        await finish(replay, {"id": 3})
        assert running_kernel(replay.machine.root) == NEW_KERNEL
        assert [guest.node for guest in world.cluster.read().guests] == ["pve3"]


@continued("create")
async def test_a_cluster_is_created(tmp_path, file):
    async with replayed(tmp_path, file, nodes=0) as (world, replay):
        replay.machine = world.machine(3)
        await replay.update()
        world.power_on(replay.machine)
        await finish(replay)
        await assert_rebuilt(world, replay)
        assert world.cluster.read().name == "home"


@continued("wipe-waiting", "wipe-erasing")
async def test_a_wipe_gets_its_certificate(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        replay.machine = world.machine(3)
        await replay.update()
        if token := replay.snapshot.get("token"):  # The live system of the release sends its last report.
            response = await world.client.post(
                "/api/hosts/1/live-system/erasing",
                content=f"{replay.snapshot['disk']} erased 100 overwrite",
                headers={"Authorization": f"Bearer {token}"},
            )
            assert response.is_success
        else:
            world.power_on(replay.machine)
            await world.reported(FIRST_ONE, Event.WIPE_UNDECIDED)
            [disk] = (await world.call("GET", "/api/operations/1/certificate"))["disks"]
            await world.call("POST", "/api/operations/1/disks", {"hostname": "pve3", "disks": [disk["key"]]})
        await finish(replay)
        [disk] = (await world.call("GET", "/api/operations/1/certificate"))["disks"]
        assert disk["state"] == "erased"


@continued("restart-rollout")
async def test_a_restart_of_the_cluster_ends(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await finish(replay)
        await world.when(
            lambda: world.call("GET", "/api/cluster/renewal"), lambda now: now["renewal"]["ended_at"]
        )


@continued("replacement-started", "replacement-pxe_ready")
async def test_a_dead_node_is_replaced(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        replay.machine = world.node_machine(3) if "pve3" in replay.snapshot["members"] else world.machine(3)
        replay.machine.replace_disk("nvme0n1", serial="NEWDISK1")
        await replay.update()
        await world.until(FIRST_ONE, "pxe_ready")
        world.power_on(replay.machine)
        await finish(replay)
        await assert_rebuilt(world, replay)


@continued("inspection")
async def test_a_machine_is_inspected(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        world.power_on(machine := world.machine(4))
        await finish(replay)
        assert machine.wipes() == 0


@continued("maintenance-ending")
async def test_a_maintenance_ends(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await finish(replay, {"id": 2})
        cluster = world.cluster.read()
        assert [guest.node for guest in cluster.guests] == ["pve3"]
        assert cluster.ha_maintenance == []


@continued("addition", "replacement-onto")
async def test_a_manually_installed_system_joins(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        if file.stem == "addition":
            replay.machine = world.machine(3)
        else:
            replay.machine = world.node_machine(3)
            replay.machine.replace_disk("nvme0n1", serial="NEWDISK1")
        await replay.install_by_hand()
        await replay.update()
        await finish(replay)
        await assert_rebuilt(world, replay)


@continued("selftest")
async def test_a_test_installation_ends_and_removes_its_guest(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        world.hypervisor()
        await replay.update()
        await finish(replay)
        assert world.cluster.read().guests == []
        assert replay.machine.wipes() == 0
        assert world.rows("SELECT hostname FROM hosts") == [("pve3",)]


@continued("repair")
async def test_a_repair_finishes_the_unfinished_step(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        assert 'INSERT INTO "leftovers"' in replay.snapshot["rows"]
        await replay.run_node()
        await replay.update()
        await finish(replay, {"id": 2})
        assert (await world.call("GET", "/api/hosts/1/leftovers"))["leftovers"] == []
