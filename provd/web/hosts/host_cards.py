"""The cards on the page of a host: what a rebuild would install, and its hardware.

Each is a list of labels and values.
"""

from collections.abc import Mapping, Sequence

from provd.domain.baremetal.hardware import Disk
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.failures import NoPlan
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.text.wording import size
from provd.store import inventory_outbox
from provd.store.baremetal.hardware import HardwareRecord, Reported
from provd.store.database import Db
from provd.web.hosts.hardware import hardware_views
from provd.web.json_views import View, rfc3339

Pairs = Sequence[tuple[str, str]]


def installation(plan: InstallPlan | NoPlan, *, is_node: bool = False) -> Pairs:
    """Return the labels and values that show what a rebuild would install. Empty if it cannot be planned."""
    if isinstance(plan, NoPlan):
        return ()
    address = plan.address
    unset = "the one it has now" if is_node else "from DHCP"
    return (
        ("Product", plan.product.label),
        ("Disks", ", ".join(plan.disks)),
        ("File system", " ".join(filter(None, [plan.filesystem, plan.raid]))),
        ("Name", plan.fqdn),
        ("Address", f"{address.cidr} via {address.gateway}, DNS {address.dns}" if address else unset),
        ("Management NIC", str(plan.management_nic or plan.management_mac or "the one it boots from")),
        ("Time zone", plan.timezone),
        ("Keyboard", plan.keyboard),
        ("Country", plan.country),
        ("Mail to", plan.mailto),
        ("Kernel arguments", " ".join(plan.installer_arguments) or "none"),
    )


def machine_view(
    host: Host, reported: Reported | None, history: Sequence[HardwareRecord], backups: Sequence[ConfigBackup]
) -> View | None:
    """Return the hardware card of a host's page, or None if the machine has not reported its hardware.

    The newest of its configuration `backups` since its installation says what the disks hold.
    """
    if reported is None:
        return None
    known = reported.hardware
    current = (backup.facts.disks for backup in backups if backup.taken_at >= host.state_since)
    contents = next(filter(None, current), {}) if host.state is State.READY else {}
    memory = size(known.memory_mib << 20) if known.memory_mib else ""
    parts = (
        ("Memory", memory),
        ("Processor", known.processor),
        ("Firmware", known.firmware),
        ("Secure Boot", "enabled" if known.secure_boot else ""),
        *(("GPU", f"{gpu.described}, at {gpu.address}") for gpu in known.gpus or ()),
        ("GPU", "unknown" if known.gpus is None else "" if known.gpus else "none"),
    )
    return {
        "parts": [(name, value) for name, value in parts if value],
        "history": [entry for entry in hardware_views(history) if entry["changes"]],
        "product": known.product or "A machine",
        "reported_at": rfc3339(reported.at),
        "disks": [(disk.device, _about(disk, contents)) for disk in known.disks or ()],
        "links": [
            (link.name, f"{link.mac}, registered here" if link.mac == host.mac else str(link.mac))
            for link in known.links
        ],
    }


def _about(disk: Disk, contents: Mapping[str, str]) -> str:
    """Return a disk's model and serial number, and what it holds as far as that is known."""
    label = ", ".join(filter(None, [disk.model, disk.serial and f"serial {disk.serial}"]))
    held = contents.get(disk.serial_number or disk.device, "the system" if disk.system else "")
    return ". ".join(filter(None, [label, held and f"Holds {held}"]))


def inventory_status(db: Db, host: Host) -> View:
    """Describe the host's entry in the inventory: when it was sent, or why it was not."""
    pending = inventory_outbox.of_host(db, host.id)
    delivery = inventory_outbox.last_delivery(db, host.id)
    if pending is not None:
        failure = f"update failed {pending.attempts}×: {pending.last_error}"
        return {"text": failure if pending.last_error else "update pending", "at": None}
    if delivery is None:
        return {"text": "not sent, as far as provd knows", "at": None}
    return {"text": "sent", "at": rfc3339(delivery.at)}
