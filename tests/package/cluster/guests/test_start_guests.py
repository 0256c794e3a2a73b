"""Which guests the step `start_guests` starts, and which ones it still owes afterwards."""

import pytest

from package.operations.step_lab import context_on
from provd.cluster.guests import autostart
from provd.domain.cluster.cluster import HaService
from provd.domain.errors import Incomplete
from provd.domain.operations import Safeguards
from provd.store.cluster import safeguards
from support.fake_root import FakeRoot

# Storages are empty, and guest 666 does not start.
PVESH = """\
[ "$1" = create ] || exit 0
for vmid in $(echo "$4" | tr , ' '); do
    if [ "$vmid" = 666 ]; then echo "Starting VM 666 failed: no such device"; else : >"run/$vmid"; fi
done
"""
DISK = "scsi0: nas:vm-101-disk-0\n"
BRIDGE = "net0: bridge=vmbr7\n"


@pytest.fixture
async def context(parts, tmp_path, monkeypatch):
    monkeypatch.setattr(autostart, "SETTLE_SECONDS", 0)
    node = FakeRoot(tmp_path / "node")
    node.program("pvesh", PVESH)
    node.program("qm", '[ ! -e "run/$2" ] || echo "status: running"\n')
    node.program("zfs")
    context = await context_on(parts, node)
    context.services.admin.services_on.return_value = []
    return context


def add_guests(context, configs):
    for vmid, text in configs.items():
        context.machine.put(f"etc/pve/nodes/pve1/qemu-server/{vmid}.conf", f"onboot: 1\n{text}")


def running(context):
    return sorted(int(file.name) for file in context.machine.root.glob("run/[0-9]*"))


async def test_templates_and_services_of_ha_are_not_started(context):
    add_guests(context, {100: "template: 1\n", 101: "", 102: "", 103: ""})
    context.services.admin.services_on.return_value = [
        HaService(sid="vm:101", node="pve1", state="stopped"),
        HaService(sid="vm:102", node="pve1", state="ignored"),
    ]
    assert await autostart.START_GUESTS.do(context) == "started VM 102, VM 103"


async def test_only_guests_that_did_not_start_and_were_not_given_up_stay_owed(context):
    add_guests(context, {100: "", 101: DISK, 102: BRIDGE, 666: ""})
    discarded = Safeguards(discarded=frozenset([102]))
    await context.app_state.change(lambda change: safeguards.put(change.db, context.operation.id, discarded))
    with pytest.raises(Incomplete) as caught:
        await autostart.START_GUESTS.do(context)
    assert str(caught.value) == (
        "VM 101 was not started, because pve1 lacks nas:vm-101-disk-0; VM 666 did not start: no such device"
    )
    assert context.unfinished() == {"start_guests": "These guests still have to start: guest 101, guest 666."}
    assert running(context) == [100]
    assert "VM 102 was not started" in context.log()


async def test_it_says_what_it_waits_for_and_starts_the_guest_when_that_is_there(context, monkeypatch):
    async def add_bridge(_):
        assert "waiting, because VM 100 needs the bridge vmbr7" in context.log()
        context.machine.put("sys/class/net/vmbr7/mtu", "")

    monkeypatch.setattr(autostart, "SETTLE_SECONDS", 120)
    monkeypatch.setattr(autostart.Pauses, "wait", add_bridge)
    add_guests(context, {100: BRIDGE})
    assert await autostart.START_GUESTS.do(context) == "started VM 100"


async def test_no_guest_starts_if_the_paths_cannot_be_checked(context):
    add_guests(context, {100: BRIDGE})
    context.machine.put("sys/module/zfs/version", "")
    context.machine.program("zfs", "exit 1\n")
    with pytest.raises(Incomplete, match="zfs could not list"):
        await autostart.START_GUESTS.do(context)
    assert running(context) == []
