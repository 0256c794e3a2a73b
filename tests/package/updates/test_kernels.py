"""What provd says about a pinned kernel, and about old ones."""

import pytest
from attrs import evolve

from deploy.lab.machine import kernels
from deploy.lab.machine.kernels import FIRST_KERNEL as OLD
from deploy.lab.machine.kernels import NEW_KERNEL as NEW
from package.host_os.apt.apt_node import node as node
from package.host_os.apt.apt_node import read
from package.provisioning.preflight.rebuild_facts import GOOD
from package.web.page_lab import get, host_in, html
from provd.domain.failures import NoAnswer
from provd.domain.health import Contact, Reading
from provd.domain.lifecycle import State
from provd.domain.updates.kernels import Kernel, Pin
from provd.domain.updates.packages import Package, Space, UpdateReport, Updates
from provd.host_os.kernels.pins import check_unpin
from provd.monitoring.health.alerts import Unseen
from provd.store.database import now
from provd.store.monitoring import node_readings
from provd.store.updates import pending as updates
from provd.updates.kernel_alerts import kernel_findings, old_kernel_alerts, pin_alert

PINNED = Updates(
    kernel=OLD, next_kernel=OLD, kernel_pinned=True, can_unpin=True, kernels=(Kernel(OLD), Kernel(NEW))
)


async def test_a_pin_counts_as_soon_as_it_holds_a_kernel_back(node):
    assert (await read(node)).pin is None
    pin = node.put("etc/kernel/proxmox-boot-pin", OLD)
    node.put(f"usr/lib/modules/{OLD}/updates/dkms/r8125.ko.xz", "")
    found = await read(node)
    assert evolve(found, packages=()).pin is None
    assert found.pin == Pin(kernel=OLD, newer=NEW, is_installed=False, can_unpin=True)
    assert pin_alert(GOOD.host, found.pin, {}).action.command == "provd host update pve3"

    kernels.install_kernel(node.root, NEW)
    assert (await read(node)).pin == evolve(found.pin, is_installed=True, missing_drivers=("r8125",))
    pin.unlink()
    node.put("etc/default/grub", f'GRUB_DEFAULT="1>gnulinux-{OLD}-advanced"')
    found = await read(node)
    assert found.pin.can_unpin is False
    assert check_unpin("pve3", found).blocks is True
    node.put("etc/default/grub", "GRUB_DEFAULT=0")
    assert (await read(node)).pin is None


def test_no_pin_ends_without_a_way_back():
    assert not check_unpin("pve3", PINNED).blocks
    assert check_unpin("pve3", evolve(PINNED, kernel="6.8.12-1-pve")).blocks


@pytest.mark.parametrize(("failed", "is_worse"), [({}, False), ({NEW: "pve3"}, True)])
def test_only_the_successor_of_a_failed_kernel_is_news(failed, is_worse):
    later = evolve(PINNED, packages=(Package("proxmox-kernel-6.17.13-1-pve-signed", new="1"),))
    before, after = (pin_alert(GOOD.host, updates.pin, failed).facts for updates in (PINNED, later))
    assert bool(after - before) is is_worse


async def test_a_pinned_node_is_not_up_to_date(parts):
    host = await host_in(parts, State.READY)

    async def report(found):
        await parts.store.write(
            lambda db: updates.put_report(db, host.id, UpdateReport(at=now(), updates=found))
        )

    await parts.store.write(
        lambda db: node_readings.replace_all(db, {"pve1": Reading(contact=Contact.ONLINE)})
    )
    await report(PINNED)
    pending = await (await get(parts, f"/api/hosts/{host.id}/updates")).get_json()
    assert pending["summary"] == "Kernel held back"
    assert pending["pin"]["holds_back"] == NEW
    health = await (await get(parts, "/api/health")).get_json()
    assert "pinned_kernel" in [alert["name"] for alert in health["attention"]]
    assert "No updates, kernel pinned" in await html(parts, "/")
    await report(NoAnswer("no response"))
    assert Unseen(name="pinned_kernel", subject="pve1") in parts.store.read(kernel_findings)


@pytest.mark.parametrize(
    ("changes", "count", "is_alert"),
    [
        ({}, 5, True),
        ({"space": (Space("/usr", "1", 80 << 30), Space("/boot", "1", 80 << 30))}, 5, False),
        ({"space": (Space("/usr", "1", 80 << 30), Space("/boot", "2", 1 << 30))}, 5, True),
        ({"previous_kernel": "6.8.12-3-pve"}, 4, False),
        ({"kernel": "6.1.0-1-pve"}, 0, False),
        ({"next_kernel": ""}, 0, False),
        ({"is_unfinished": True}, 0, False),
        ({"next_kernel": "6.8.12-1-pve", "kernel_pinned": True, "can_unpin": True}, 5, True),
        ({"next_kernel": "6.8.12-1-pve", "kernel_pinned": True}, 0, False),
    ],
)
def test_a_node_that_never_restarts_gets_early_advice(changes, count, is_alert):
    installed = tuple(Kernel(f"6.8.12-{number}-pve", ("package",)) for number in range(1, 9))
    found = Updates(kernel="6.8.12-1-pve", next_kernel="6.8.12-8-pve", kernels=installed)
    found = evolve(found, **{"space": (Space("/usr", "1", 8 << 30),), **changes})
    assert len(found.old_kernels) == count
    assert any(old_kernel_alerts(GOOD.host, found)) == is_alert
