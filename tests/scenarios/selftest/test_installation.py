"""A test installation passes only if the new system is right, and changes nothing but its own machine."""

import json
import tomllib

import pytest
import trio
from attrs import evolve

from deploy.lab.homelab import ROOT_PASSWORD_HASH, free_port
from package.baremetal.pxe.policies import policy_of
from provd.domain.baremetal.boot_loaders import SHIM
from provd.domain.baremetal.hardware import Hardware
from provd.domain.hosts import Mac
from provd.domain.provisioning.selftest import DATA_BYTES
from provd.store.baremetal import hardware
from provd.store.database import now, open_store
from provd.system.keys import Seal
from scenarios.selftest.bench import MIRROR
from support.daemon.inventory import TYPE_ID, new_inventory, use_inventory


async def first_use(bench):
    report = await bench.world.call("POST", "/api/hosts/1/rebuild?dry_run=true", {})
    return next((check for check in report["checks"] if check["name"] == "first use"), None)


async def test_the_command_proves_a_mirror_and_leaves_nothing(bench):
    await bench.start(MIRROR)
    bench.world.set_faults(qm_warns=True)
    nodes = bench.world.node_states()
    assert "provd selftest pve3" in (await first_use(bench))["advice"]
    unconfirmed = await bench.command("selftest", "pve3")
    assert unconfirmed.status == 2
    assert bench.hypervisor.started == []

    ended = await bench.command("selftest", "pve3", "--yes")

    assert ended.status == 0, ended.err
    assert ended.out in (await bench.command("operation", "show", "1")).out
    proven, _, unproven = ended.out.partition("Not proven:")
    assert "zfs raid1 on 2 disks" in proven
    assert "inspection" in proven
    # The simulated firmware asks for its script directly.
    for part in ("proxy DHCP", "real firmware", "drivers", "power control", "the join"):
        assert part not in proven
        assert part in unproven
    assert bench.guests == []
    assert bench.world.node_states() == nodes
    assert bench.node.wipes() == 0
    assert bench.world.rows("SELECT hostname FROM hosts UNION ALL SELECT mac FROM sightings") == [("pve3",)]
    assert not list(bench.node.root.glob("run/provd*"))
    assert (await bench.image())["proven_by"] == 1
    assert await first_use(bench) is None


@pytest.mark.parametrize(
    ("firmware", "options", "expected"),
    [
        ({"uefi": False}, {"filesystem": "xfs"}, ("BIOS", "xfs on one disk")),
        (
            {"secure_boot": True},
            MIRROR | {"filesystem": "btrfs"},
            ("UEFI with Secure Boot", "btrfs raid1 on 2 disks"),
        ),
        (
            {},
            {"filesystem": "zfs", "raid": "raidz-2", "disks": [f"DISK{number}" for number in range(8)]},
            ("UEFI", "zfs raidz-2 on 4 disks"),
        ),
    ],
)
async def test_the_machine_is_like_its_model(bench, firmware, options, expected):
    await bench.start(options, **firmware)
    over, result = await bench.run(like="pve3")
    assert over["outcome"] == "done", over["detail"]
    assert (result["firmware"], result["layout"]) == expected


async def test_the_machine_has_the_boot_mode_of_its_model(bench):
    raidz = {"filesystem": "zfs", "raid": "raidz-1", "disks": ["DISK1", "DISK2", "DISK3"]}
    await bench.start(raidz | {"boot_mode": "original"})
    assert (await bench.check(like="pve3"))["boot mode"]["result"] == "blocked"
    await bench.world.call("PATCH", "/api/hosts/1", {"options": MIRROR | {"boot_mode": "original"}})
    bench.with_fault(loses_init=True)
    over, _ = await bench.run(like="pve3")
    assert over["outcome"] == "done", over["detail"]


async def test_the_machine_gets_nothing_of_a_real_host(bench):
    """Its model has an address and a power driver, and hosts go to the inventory."""
    world = bench.world
    inventory = new_inventory()
    use_inventory(world, inventory, nuc=TYPE_ID)
    address = {"cidr": "127.77.1.3/24", "gateway": "127.77.1.1", "dns": "127.77.1.1"}
    plug = {"driver": "http", "on": f"http://127.0.0.1:{free_port()}/on"}
    await bench.start({"address": address, "power": [plug]})
    release = trio.Event()
    bench.hypervisor.prepare = lambda machine: setattr(machine, "before_pveproxy", release.wait)
    operation = await bench.begin()
    host = await world.until({"id": operation["host_id"]}, "installed")

    [(sealed,)] = world.rows("SELECT sealed_answer FROM operations")
    answer = Seal((world.lab.directory / "state/sealing.key").read_bytes()).open(
        sealed, "operations/1/answer"
    )
    assert ROOT_PASSWORD_HASH not in answer.decode()
    assert tomllib.loads(answer.decode())["network"] == {"source": "from-dhcp"}
    assert tomllib.loads(answer.decode())["global"]["reboot-on-error"] is False
    for path in (
        "/api/hosts",
        f"/api/hosts?id={host['id']}",
        "/api/hosts/export",
        "/api/hosts/ansible-inventory",
    ):
        assert host["hostname"] not in (await world.client.get(path)).raise_for_status().text
    for method, action in (("PATCH", ""), ("POST", "/power"), ("PUT", "/protection"), ("DELETE", "")):
        refused = await world.client.request(method, f"/api/hosts/{host['id']}{action}", json={})
        assert refused.status_code == 409
        assert "test installation 1" in refused.text
    assert (await world.client.get(f"/hosts/{host['id']}")).headers["location"] == "/ops/1"
    assert (await bench.check())["other test"]["result"] == "blocked"

    await world.call("POST", "/api/operations/1/cancel")
    assert "host.power" not in await world.events(operation)
    assert bench.guests == []
    assert world.rows("SELECT * FROM registrations") == []


async def test_a_broken_installer_fails_with_step_and_cause(bench):
    await bench.start()
    bench.with_fault(write_error=True)

    ended = await bench.command("selftest", "--yes", "--output", "json")

    over = json.loads(ended.out)
    assert ended.status == 1
    assert over["selftest"]["proven"] == []
    assert bench.guests == []
    assert "unable to partition harddisk" in over["cause"]
    assert "Install the system" in over["evidence"][0]
    assert "Usual causes" not in over["detail"]
    assert "installer's log" in over["advice"][0]
    assert "rebuild" not in over["detail"].lower()
    assert (await bench.image())["proven_by"] is None
    report = (await bench.command("report", over["hostname"], "--output", "-")).out
    assert "Missing" not in report
    assert over["selftest"]["mac"] in report


async def test_a_machine_that_never_boots_names_the_network(bench):
    bench.world.configure(lambda document: document.update(deadlines={"pxe_ready": "1s"}))
    await bench.start()
    bench.with_fault(never_powers_on=True)
    over, _ = await bench.run()
    assert over["outcome"] == "failed"
    assert bench.guests == []
    assert "VLAN" in over["advice"][0]


async def test_a_changed_data_disk_blocks_the_image_until_a_test_passes(bench):
    def damage(machine):
        with (machine.directory / "disks/sda/data").open("r+b") as disk:
            disk.seek(20 << 20)
            disk.write(b"\0")

    await bench.start()
    assert (await bench.run())[0]["outcome"] == "done"
    bench.hypervisor.prepare = damage
    over, result = await bench.run()
    assert over["cause"] == "The installation has changed the data disk."
    assert result["proven"] == []
    assert (await bench.image())["proven_by"] is None
    assert "Retry" not in over["detail"]
    new = await bench.world.register(machine := bench.world.machine(5))
    await bench.world.call("POST", f"/api/hosts/{new['id']}/rebuild", {}, expect=409)
    forced = await bench.world.rebuild(new, force=new["hostname"])
    bench.world.power_on(machine)
    assert (await bench.world.until_over(forced))["outcome"] == "done"
    assert (await first_use(bench))["result"] == "blocked"
    bench.with_fault()
    await bench.run()
    assert await first_use(bench) is None


async def test_a_data_disk_that_cannot_be_read_is_no_success(bench):
    await bench.start()
    bench.hypervisor.prepare = lambda machine: setattr(machine, "before_pveproxy", trio.lowlevel.checkpoint)
    over, _ = await bench.run()
    assert over["outcome"] == "failed"
    assert over["cause"] == "provd could not read from the new system: the data disk."
    assert (await bench.image())["proven_by"] is None


async def test_a_question_about_disks_is_a_failure(bench):
    def lose_disk(machine):
        data_disks = tuple(disk for disk in machine.hardware.disks if disk.size <= DATA_BYTES)
        assert len(data_disks) == 1
        machine.hardware = evolve(machine.hardware, disks=data_disks)

    await bench.start()
    bench.hypervisor.prepare = lose_disk
    over, _ = await bench.run()
    assert "could not select the disks" in over["cause"]


async def test_another_machine_with_its_mac_gets_no_answer_file(bench):
    def impersonate(machine):
        machine.hardware = evolve(machine.hardware, system={**machine.hardware.system, "serial": "OTHER123"})

    await bench.start()
    bench.hypervisor.prepare = impersonate
    over, _ = await bench.run()
    assert over["outcome"] == "failed"
    assert "another machine" in over["cause"]
    assert bench.world.rows("SELECT answered_at FROM operations") == [(None,)]


async def test_a_dead_node_can_be_the_model(bench):
    await bench.start()
    await bench.world.register(bench.world.machine(4), hostname="pve4", options=MIRROR)
    checks = await bench.check(like="pve4")
    assert checks["layout"]["result"] == "warning"
    assert "zfs raid1" in checks["layout"]["message"]
    assert checks["node"]["message"].startswith("pve3 can")


async def test_blocked_and_wrong_requests_start_nothing(bench):
    await bench.start(memory=6 << 30)
    blocked = await bench.command("selftest", "--yes")
    assert blocked.status == 3
    assert "of memory" in blocked.err
    refused = await bench.world.call("POST", "/api/selftests", {}, expect=409)
    assert [check["name"] for check in refused["checks"]] == ["memory"]
    for request, status in (
        ({"node": "pve9"}, 422),
        ({"vlan": 5}, 422),
        ({"keep_minutes": 100_000}, 422),
        ({"like": "pve9"}, 404),
        ({"image": "none"}, 404),
        ({"storage": "a; reboot"}, 409),
    ):
        await bench.world.call("POST", "/api/selftests", request, expect=status)
    await bench.world.call("POST", "/api/hosts/1/maintenance", {}, expect=202)
    await bench.world.until_over({"id": 1})
    assert (await bench.check(node="pve3"))["node"]["message"] == "pve3 is in maintenance."
    bench.world.set_faults(peer_no_quorum=True)
    assert list(await bench.check()) == ["cluster"]
    assert bench.guests == []
    assert bench.world.rows("SELECT * FROM selftests") == []


@pytest.mark.parametrize(("state", "cause"), [("stopped", "was stopped"), ("io-error", "may be full")])
async def test_a_machine_that_ends_fails_the_test_at_once(bench, state, cause):
    def end(machine):
        machine.faults.never_powers_on = True
        with bench.world.cluster.edit() as cluster:
            cluster.guests[0].status = state

    await bench.start()
    bench.hypervisor.prepare = end
    over, _ = await bench.run()
    assert cause in over["cause"]
    assert "Usual causes" not in over["detail"]
    assert bench.guests == []


@pytest.mark.parametrize(("secure_boot", "loader"), [(True, SHIM), (False, None)])
async def test_the_loader_fits_the_machine_whatever_its_model_has_reported(bench, secure_boot, loader):
    await bench.start(secure_boot=secure_boot)
    bench.with_fault(never_powers_on=True)
    operation = await bench.begin()
    await bench.world.until({"id": operation["host_id"]}, "pxe_ready")
    mac = Mac((await bench.result(operation))["mac"])
    with open_store(bench.world.database) as store:
        old = Hardware(identity="known", product="", installer=(9, 2), links=(), disks=())
        await store.write(lambda db: hardware.keep(db, 1, old, now()))
        policy = policy_of(store)
        assert policy.policy(mac).loader == loader
