"""I3: only a disk that the owner was shown is erased, on the machine that was meant."""

import json

_ORDERS = """
    SELECT operations.id, coalesce(wipes.record, disk_selections.record, '{}')
      FROM operations JOIN hosts ON hosts.id = host_id
      LEFT JOIN wipes ON wipes.operation_id = operations.id
      LEFT JOIN disk_selections ON disk_selections.operation_id = operations.id
     WHERE hosts.mac = ? AND (
           answered_at NOTNULL OR wipes.record NOTNULL
           OR json_array_length(disk_selections.record, '$.erase_too'))
     ORDER BY operations.id DESC LIMIT 1
"""


class DiskRule:
    def __init__(self, rows):
        self._rows = rows
        self._erased = set()
        self._confirmed = set()

    def confirm(self, machine, *slots):
        """The owner knows that these disks hold data, and lets provd erase them."""
        self._confirmed |= {(machine.mac, slot) for slot in slots}

    def objections(self, machine, disk):
        name = f"{disk.slot} of {machine.mac}"
        if not (orders := self._rows(_ORDERS, machine.mac)):
            yield f"I3: no operation was started that erases {name}"
            return
        [(operation, record)] = orders
        planned, selected = _serials(json.loads(record))
        if (operation, disk.slot) in self._erased:
            yield f"I3: operation {operation} erases {name} twice"
        self._erased.add((operation, disk.slot))
        if disk.serial in selected:
            return
        if (planned or selected) and disk.serial not in planned:
            yield f"I3: operation {operation} has not shown {name}"
        has_data = (machine.directory / "disks" / disk.slot / "data").exists()
        if has_data and not machine.holds_system(disk) and (machine.mac, disk.slot) not in self._confirmed:
            yield f"I3: the owner has not given up the data on {name}"


def _serials(record):
    """Return the disks that the page of an operation shows, and those that the owner has ticked there."""
    planned = record.get("chosen", [])
    selected = [disk for disk in record.get("disks", []) if disk["state"] not in ("kept", "undecided")]
    selected += record.get("erase_too", []) + (planned if record.get("by_operator") else [])
    return ({disk.get("serial", "") for disk in disks} for disks in (planned, selected))
