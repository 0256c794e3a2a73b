"""Registered hosts and unknown machines."""

import json
import sqlite3
from collections.abc import Iterable
from datetime import datetime
from functools import lru_cache
from ipaddress import ip_address

from attrs import evolve

from provd.domain.baremetal.identity import best_label
from provd.domain.errors import Conflict, NotFound
from provd.domain.hosts import (
    NO_NEEDS,
    TEST_MACHINE,
    Host,
    HostId,
    HostOptions,
    IPAddress,
    Mac,
    MachineNeeds,
    Sighting,
)
from provd.domain.lifecycle import BOOTS, Boots, State
from provd.domain.provisioning.declared_options import learned_from, machine_part
from provd.domain.provisioning.layout import Layout
from provd.store import holds
from provd.store.database import ROWS_KNOWN, Db, timestamp
from provd.store.host_options import options_from_json, options_to_json
from provd.store.json_columns import from_json, to_json
from provd.store.rows import from_row

ALL = -1
"""The value with which SQLite's LIMIT has no limit."""

SIGHTINGS_KEPT = 256
"""The maximum number of unknown machines, because MACs can be forged.

Ignored ones have a separate, equal limit.
"""

_HOST = """
    SELECT h.id, hostname, mac, server_type, options, state, state_since, registered_at, ip, hardware_id,
           memory_mib, armed_until, protected, layout, needs, address_used_at, declared, learned,
           EXISTS (SELECT 1 FROM registrations AS r WHERE r.host_id = h.id) AS inventory_pending,
           (SELECT expires_at FROM retries AS r WHERE r.host_id = h.id) AS retry_until
      FROM hosts AS h
"""
_LISTED = f"{_HOST} WHERE server_type != '{TEST_MACHINE}'"
"""The query for all hosts except test machines, which are found only by ID and MAC address."""


def register(db: Db, hostname: str, mac: Mac, server_type: str, options: HostOptions, at: datetime) -> Host:
    """Add a host with the options that its owner has declared, and remove its MAC from the unknown machines.

    Raises `Conflict` with the host that already uses the MAC or name.
    """
    taken = db.execute(
        "SELECT hostname, mac FROM hosts WHERE mac = ? OR hostname = ?", (str(mac), hostname)
    ).fetchone()
    if taken is not None:
        what = f"MAC {mac}" if taken["mac"] == str(mac) else f"host name {hostname}"
        raise Conflict(f"the {what} already belongs to host {taken['hostname']} ({taken['mac']})")
    cursor = db.execute(
        """INSERT INTO hosts
                  (hostname, mac, server_type, options, declared, state, state_since, registered_at)
           VALUES (?, ?, ?, ?, ?, ?, ?, ?)""",
        (
            hostname,
            str(mac),
            server_type,
            options_to_json(options),
            options_to_json(options),
            State.REGISTERED,
            timestamp(at),
            timestamp(at),
        ),
    )
    db.execute("DELETE FROM sightings WHERE mac = ?", (str(mac),))
    return get(db, HostId(cursor.lastrowid or 0))


def get(db: Db, host_id: HostId) -> Host:
    row = db.execute(f"{_HOST} WHERE h.id = ?", (host_id,)).fetchone()
    if row is None:
        raise NotFound(f"host {host_id} not found")
    return _host_from_row(row)


def named(db: Db, hostname: str) -> Host:
    """Return the host with this name. Raises `NotFound`, which lists the registered names."""
    row = db.execute(f"{_LISTED} AND hostname = ?", (hostname,)).fetchone()
    if row is None:
        known = ", ".join(sorted(hostnames(db))) or "none"
        raise NotFound(f"host {hostname!r} not found. Registered hosts: {known}")
    return _host_from_row(row)


def find_by_mac(db: Db, macs: Iterable[Mac]) -> list[Host]:
    """Return all hosts with one of `macs`, without duplicates."""
    marks = [str(mac) for mac in macs]
    rows = db.execute(f"{_HOST} WHERE mac IN ({','.join('?' * len(marks))}) ORDER BY h.id", marks)
    return [_host_from_row(row) for row in rows]


def everyone(db: Db) -> list[Host]:
    """Return all hosts except test machines, sorted by name."""
    return page(db, ALL)


def page(db: Db, limit: int, after: str = "") -> list[Host]:
    """Return the next `limit` hosts after the name `after`, sorted by name."""
    rows = db.execute(f"{_LISTED} AND hostname > ? ORDER BY hostname LIMIT ?", (after, limit))
    return [_host_from_row(row) for row in rows]


def some(db: Db, host_ids: Iterable[HostId]) -> list[Host]:
    """Return the existing hosts among `host_ids`, sorted by name."""
    wanted = json.dumps(list(host_ids))
    rows = db.execute(f"{_LISTED} AND h.id IN (SELECT value FROM json_each(?)) ORDER BY hostname", (wanted,))
    return [_host_from_row(row) for row in rows]


def hostnames(db: Db) -> set[str]:
    """Return the names of all hosts except test machines, in lower case."""
    rows = db.execute("SELECT hostname FROM hosts WHERE server_type != ?", (TEST_MACHINE,))
    return {row["hostname"].lower() for row in rows}


def is_name_taken(db: Db, hostname: str, own: HostId) -> bool:
    """Whether another host than `own` has this name. Test machines count too."""
    return bool(db.execute("SELECT 1 FROM hosts WHERE hostname = ? AND id != ?", (hostname, own)).fetchone())


def set_state(db: Db, host_id: HostId, state: State, at: datetime) -> None:
    """Set the host's state, and disarm it unless that state boots the installer."""
    db.execute("UPDATE hosts SET state = ?, state_since = ? WHERE id = ?", (state, timestamp(at), host_id))
    if BOOTS[state] is not Boots.INSTALLER:
        disarm(db, host_id)


def arm(db: Db, host_id: HostId, until: datetime) -> None:
    """Allow the host to PXE boot the installer until this time."""
    db.execute("UPDATE hosts SET armed_until = ? WHERE id = ?", (timestamp(until), host_id))


def disarm(db: Db, host_id: HostId) -> None:
    """End the host's permission to PXE boot the installer."""
    db.execute("UPDATE hosts SET armed_until = NULL WHERE id = ?", (host_id,))


def set_options(db: Db, host_id: HostId, options: HostOptions) -> None:
    """Replace the options that apply. What the owner has declared stays, so the changes count as learned.

    If `address` changes, the new one counts as not used yet.
    """
    if options.address is not None:
        options = evolve(options, dhcp=False)
    db.execute(
        """UPDATE hosts SET options = :new, address_used_at = iif(
                json_extract(options, '$.address') IS json_extract(:new, '$.address'), address_used_at, NULL)
            WHERE id = :id""",
        {"new": options_to_json(options), "id": host_id},
    )


def save_declared(db: Db, host: Host) -> None:
    """Store the options of `host` after its owner has changed them.

    A learned address that applies again is no request to move an installed node.
    """
    old = get(db, host.id)
    set_options(db, host.id, host.options)
    is_learned = host.declared.address is None and host.options.address != old.options.address
    if is_learned and old.state is not State.REGISTERED:
        use_address(db, host.id, old.state_since)
    db.execute(
        "UPDATE hosts SET declared = ?, learned = ? WHERE id = ?",
        (options_to_json(host.declared), options_to_json(host.learned), host.id),
    )


def learn_installed(db: Db, host_id: HostId) -> None:
    """Record that the host is installed with its address and disks, which then outlast their declaration."""
    learned = machine_part(get(db, host_id).options)
    db.execute("UPDATE hosts SET learned = ? WHERE id = ?", (options_to_json(learned), host_id))


def use_address(db: Db, host_id: HostId, at: datetime) -> None:
    """Record that a system of the host has used its option `address`, if it has that option.

    Later changes on the node win over the option.
    """
    db.execute(
        "UPDATE hosts SET address_used_at = ? WHERE id = ? AND json_extract(options, '$.address') NOT NULL",
        (timestamp(at), host_id),
    )


def rename(db: Db, host_id: HostId, hostname: str) -> None:
    db.execute("UPDATE hosts SET hostname = ? WHERE id = ?", (hostname, host_id))


def set_mac(db: Db, host_id: HostId, mac: Mac) -> None:
    """Change the host's MAC, and remove the new one from the unknown machines."""
    # The new MAC may be that of another machine.
    db.execute("UPDATE hosts SET needs = NULL WHERE id = ? AND mac != ?", (host_id, str(mac)))
    db.execute("UPDATE hosts SET mac = ? WHERE id = ?", (str(mac), host_id))
    db.execute("DELETE FROM sightings WHERE mac = ?", (str(mac),))


def set_machine(db: Db, host_id: HostId, mac: Mac) -> None:
    """Give the host the MAC of another machine, and forget its memory size.

    No other host may have that MAC.
    """
    db.execute(
        """UPDATE hosts SET memory_mib = NULL, replaced_mac = nullif(coalesce(replaced_mac, mac), ?)
            WHERE id = ?""",
        (str(mac), host_id),
    )
    set_mac(db, host_id, mac)


def declared_as(db: Db, mac: Mac, hostname: str | None) -> Host | None:
    """Return the host with this MAC, or the one whose machine with that MAC was replaced.

    If there are both, the name decides.
    """
    rows = db.execute(f"{_LISTED} AND replaced_mac = ?", (str(mac),))
    moved = [host for host in map(_host_from_row, rows) if hostname in (None, host.hostname)]
    present = find_by_mac(db, [mac])
    return next(iter([*moved, *present] if hostname else [*present, *moved]), None)


def forget_replaced_mac(db: Db, host_id: HostId) -> None:
    db.execute("UPDATE hosts SET replaced_mac = NULL WHERE id = ?", (host_id,))


def set_server_type(db: Db, host_id: HostId, server_type: str) -> None:
    db.execute("UPDATE hosts SET server_type = ? WHERE id = ?", (server_type, host_id))


def protect(db: Db, host_id: HostId, reason: str) -> None:
    """Store why the host is protected. An empty reason ends the protection."""
    db.execute("UPDATE hosts SET protected = ? WHERE id = ?", (reason, host_id))


def set_layout(db: Db, host_id: HostId, layout: Layout | None) -> None:
    db.execute("UPDATE hosts SET layout = ? WHERE id = ?", (to_json(layout) if layout else None, host_id))


def set_needs(db: Db, host_id: HostId, needs: MachineNeeds) -> None:
    db.execute("UPDATE hosts SET needs = ? WHERE id = ?", (to_json(needs), host_id))


def set_address(
    db: Db, host_id: HostId, ip: IPAddress, hardware_id: str, memory_mib: int | None = None
) -> None:
    """Store the IP address, hardware ID and memory size from the first-boot report.

    Older scripts do not report the memory, so None keeps the known value.
    """
    db.execute(
        """UPDATE hosts SET ip = ?, hardware_id = ?, memory_mib = coalesce(?, memory_mib) WHERE id = ?""",
        (str(ip), hardware_id, memory_mib, host_id),
    )


def set_found(db: Db, host_id: HostId, ip: IPAddress | None, memory_mib: int | None) -> None:
    """Store what provd has read from a machine that it has not installed. None keeps the known value."""
    db.execute(
        "UPDATE hosts SET ip = coalesce(?, ip), memory_mib = coalesce(?, memory_mib) WHERE id = ?",
        (str(ip) if ip is not None else None, memory_mib, host_id),
    )


def set_host_keys(db: Db, host_id: HostId, keys: tuple[str, ...]) -> None:
    db.execute("UPDATE hosts SET host_keys = ? WHERE id = ?", (json.dumps(keys), host_id))


def host_keys(db: Db, host_id: HostId) -> tuple[str, ...]:
    """Return the SSH host keys that the current installation has reported, as lines of `.pub` files."""
    row = db.execute("SELECT host_keys FROM hosts WHERE id = ?", (host_id,)).fetchone()
    return tuple(json.loads(row["host_keys"])) if row is not None else ()


def remove(db: Db, host_id: HostId) -> None:
    """Delete a host with all its rows. `removed_hosts.remove` keeps its saved files."""
    holds.pass_on_options(db, host_id)
    db.execute("DELETE FROM hosts WHERE id = ?", (host_id,))


def note_sightings(db: Db, seen_machines: Iterable[Sighting]) -> list[Sighting]:
    """Record contacts from unregistered machines. Returns those seen for the first time.

    An empty `firmware` or `model` keeps the known value. Machines registered in the meantime are skipped, and
    so are the machines of test installations.
    """
    new = []
    for sighting in seen_machines:
        if db.execute("SELECT 1 FROM selftests WHERE mac = ?", (str(sighting.mac),)).fetchone() is not None:
            continue
        known = db.execute(
            "SELECT label FROM sightings WHERE mac = :mac UNION ALL SELECT '' FROM hosts WHERE mac = :mac",
            {"mac": str(sighting.mac)},
        ).fetchone()
        db.execute(
            """INSERT INTO sightings (mac, address, via, first_seen, last_seen, times, firmware, label, model)
               SELECT :mac, :address, :via, :first_seen, :last_seen, :times, :firmware, :label, :model
                WHERE NOT EXISTS (SELECT 1 FROM hosts WHERE mac = :mac)
               ON CONFLICT (mac) DO UPDATE
                  SET address = :address, via = :via, last_seen = :last_seen, times = times + :times,
                      label = :label, firmware = CASE :firmware WHEN '' THEN firmware ELSE :firmware END,
                      model = CASE :model WHEN '' THEN model ELSE :model END""",
            {
                "mac": str(sighting.mac),
                "address": sighting.address,
                "via": sighting.via,
                "first_seen": timestamp(sighting.first_seen),
                "last_seen": timestamp(sighting.last_seen),
                "times": sighting.times,
                "firmware": sighting.firmware,
                "model": sighting.model,
                "label": best_label(sighting.label, known["label"] if known is not None else ""),
            },
        )
        if known is None:
            new.append(sighting)
    _forget_oldest_sightings(db)
    return new


def ignore_sighting(db: Db, mac: Mac, ignored: bool) -> bool:
    """Set whether an unknown machine is ignored, and return whether that changed.

    Raises `NotFound` for a machine that is not listed as unknown.
    """
    row = db.execute("SELECT ignored FROM sightings WHERE mac = ?", (str(mac),)).fetchone()
    if row is None:
        raise NotFound(f"unknown machine {mac} not found")
    db.execute("UPDATE sightings SET ignored = ? WHERE mac = ?", (ignored, str(mac)))
    _forget_oldest_sightings(db, mac)
    return bool(row["ignored"]) is not ignored


def _forget_oldest_sightings(db: Db, present: Mac | None = None) -> None:
    """Delete the least recently seen machines above the limit, but never `present`."""
    db.execute(
        """DELETE FROM sightings WHERE mac IN
                  (SELECT mac FROM
                          (SELECT mac, row_number() OVER (PARTITION BY ignored
                                       ORDER BY mac = :present DESC, last_seen DESC, mac) AS place
                             FROM sightings)
                    WHERE place > :kept)""",
        {"present": str(present or ""), "kept": SIGHTINGS_KEPT},
    )


def has_network_booted(db: Db, mac: Mac) -> bool:
    """Whether the NIC with this MAC has ever fetched a host's PXE boot script."""
    return db.execute("SELECT 1 FROM network_boots WHERE mac = ?", (str(mac),)).fetchone() is not None


def booted_nics(db: Db) -> frozenset[Mac]:
    """Return the NICs from which provd has seen a PXE boot, whether they are registered or not."""
    rows = db.execute("SELECT mac FROM network_boots UNION SELECT mac FROM sightings")
    return frozenset(Mac(row["mac"]) for row in rows)


def label_seen(db: Db, mac: Mac) -> str:
    """Return the serial number or UUID that an unregistered machine has reported. Empty: unknown."""
    row = db.execute("SELECT label FROM sightings WHERE mac = ?", (str(mac),)).fetchone()
    return row["label"] if row is not None else ""


def sightings(db: Db, replaced: HostId | None = None) -> list[Sighting]:
    """Return the unregistered machines that have contacted provd, the last seen first.

    Another NIC of a node that has a host is no such machine, unless that host is to be `replaced`.
    """
    rows = db.execute(
        """WITH nics AS (SELECT name, json_extract(link.value, '$.mac') AS mac
                           FROM member_machines, json_each(machine, '$.links') AS link WHERE NOT former)
           SELECT * FROM sightings
            WHERE mac NOT IN
                  (SELECT mac FROM nics WHERE name IN
                          (SELECT name FROM nics JOIN hosts USING (mac) WHERE hosts.id IS NOT ?))
            ORDER BY last_seen DESC, mac""",
        (replaced,),
    )
    return [from_row(row, Sighting) for row in rows]


@lru_cache(maxsize=ROWS_KNOWN)
def _host_from_row(row: sqlite3.Row) -> Host:
    options, declared, learned = (options_from_json(row[name]) for name in ("options", "declared", "learned"))
    if row["address_used_at"] is not None:
        learned = evolve(learned, address=options.address)
    return from_row(
        row,
        Host,
        options=options,
        declared=declared,
        learned=learned_from(options, declared, learned),
        ip=ip_address(row["ip"]) if row["ip"] else None,
        layout=from_json(row["layout"], Layout) if row["layout"] else None,
        needs=from_json(row["needs"], MachineNeeds) if row["needs"] else NO_NEEDS,
    )
