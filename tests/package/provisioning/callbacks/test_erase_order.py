"""The live system erases nothing on a machine that will get no answer file."""

import json

import pytest
from attrs import evolve

from package.provisioning.callbacks.disk_questions import question
from package.provisioning.preflight.network_files import SAN, THIRD
from package.provisioning.preflight.rebuild_facts import GOOD
from provd.baremetal.installer.reports import parse_live_info
from provd.domain.disks.selection import DiskSelection
from provd.provisioning.callbacks.active_host import ActiveHost
from provd.provisioning.callbacks.disk_reports import disk_list_of
from provd.store import activity
from provd.store.baremetal import disk_selections

DISK = {"model": "SSD", "wwid": "", "size": 500 << 30, "usb": False, "volumes": [{"kind": "ntfs"}]}
DISKS = [{**DISK, "device": f"/dev/{name}", "serial": f"SERIAL{name}"} for name in ("sda", "sdb")]
REPORT = {"boot": "1", "network_interfaces": [{"link": "eth0", "mac": str(SAN)}], "disks": DISKS}


@pytest.mark.parametrize(
    ("mac", "name", "erases"),
    [(None, None, True), (SAN, None, True), (THIRD, None, False), (THIRD, "eno1", True)],
)
async def test_the_order_needs_the_management_card(store, mac, name, erases):
    app_state, operation, reports = await question(store, ())
    reports = evolve(reports, plan_of=lambda _: evolve(GOOD.plan, management_mac=mac, management_nic=name))
    body = json.dumps(REPORT).encode()
    found = disk_list_of(parse_live_info(body))
    selection = DiskSelection(
        names=("SERIALsda",), chosen=found.disks[:1], erase_too=found.disks[1:], chosen_from=found
    )
    await store.write(lambda db: disk_selections.put(db, operation.id, selection))
    for _ in range(2):
        order = await reports.inspected(ActiveHost(app_state.host(operation.host_id), operation), body)
        assert order == ("erase /dev/sdb" if erases else "wait")
    log = store.read(lambda db: activity.after(db, 0, 100))
    assert sum(str(THIRD) in line.message for line in log) == (0 if erases else 1)
