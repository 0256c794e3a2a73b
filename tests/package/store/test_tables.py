"""Hosts, operations, locks and activity: guarantees of the schema."""

import sqlite3
from datetime import datetime, timedelta
from ipaddress import ip_address, ip_interface

import pytest

from package.store.stored_hosts import NOW, A, register
from provd.domain.activity import NewActivity
from provd.domain.errors import Conflict, NotFound, Reason
from provd.domain.hosts import Host, HostId, HostOptions, Mac, OperationId, Sighting, StaticAddress
from provd.domain.operations import Kind, Operation, Outcome
from provd.store import activity, hosts, operations
from provd.store.database import Db
from provd.store.operations import SealedKey

B = Mac("02:00:00:00:00:0b")


def begin(db: Db, host: Host) -> Operation:
    return operations.open_(db, host, Kind.REBUILD, "a test", NOW)


def test_reads_a_host_as_written(db: Db) -> None:
    """All fields, including the prefix length of the address."""
    address = StaticAddress(
        cidr=ip_interface("192.0.2.21/24"), gateway=ip_address("192.0.2.1"), dns=ip_address("192.0.2.53")
    )
    options = HostOptions(address=address, disks=("/dev/sda", "/dev/sdb"), raid="raid1", filesystem="zfs")
    host = hosts.register(db, "nuc1", A, "nuc", options, NOW)
    assert hosts.get(db, host.id) == host
    assert host.options == options


def test_hostnames_and_macs_are_unique(db: Db) -> None:
    """Hostnames are case-insensitive. The error names the existing host."""
    register(db, "nuc1", A)
    with pytest.raises(Conflict, match="host name NUC1 already belongs to host nuc1"):
        register(db, "NUC1", B)
    with pytest.raises(Conflict, match=f"MAC {A} already belongs to host nuc1"):
        register(db, "nuc2", A)


def test_the_schema_rejects_a_mac_in_upper_case(db: Db) -> None:
    """MACs are stored in canonical form only."""
    with pytest.raises(sqlite3.IntegrityError):
        register(db, "nuc1", Mac("02:00:00:00:00:0A"))


def test_a_host_has_one_operation_at_a_time(db: Db) -> None:
    """The error for the second one names the first. The lock exists as long as the operation is active."""
    host = register(db)
    operation = begin(db, host)
    assert operations.locks(db) == {f"host/{host.id}": operation.id}
    with pytest.raises(Conflict, match=f"rebuild {operation.id} has been running"):
        begin(db, host)
    operations.close(db, operation.id, Outcome.FAILED, Reason("no"), NOW)
    assert operations.locks(db) == {}
    assert begin(db, host).active


def test_writing_the_outcome_releases_the_lock_and_deletes_secrets(db: Db) -> None:
    """For any SQL statement that writes the outcome."""
    host = register(db)
    operation = begin(db, host)
    operations.keep_key(db, operation.id, SealedKey(public_line="ssh-ed25519 AAAA", sealed=b"sealed"))
    operations.keep_answer(
        db,
        operation.id,
        sealed=b"answer",
        address="192.0.2.9",
        machine="x",
        management_mac=A,
        at=NOW,
    )
    assert operations.answer(db, operation.id) is not None
    db.execute("UPDATE operations SET outcome = 'failed', finished_at = 'now' WHERE id = ?", (operation.id,))
    assert operations.locks(db) == {}
    assert operations.key(db, operation.id) is None
    assert operations.answer(db, operation.id) is None


def test_the_schema_rejects_a_second_active_operation(db: Db) -> None:
    """With a unique index, in addition to the check in Python."""
    host = register(db)
    begin(db, host)
    with pytest.raises(sqlite3.IntegrityError):
        db.execute(
            """INSERT INTO operations (host_id, hostname, kind, started_by, started_at)
               VALUES (?, 'x', 'rebuild', 'x', 'x')""",
            (host.id,),
        )


def test_an_outcome_is_written_once(db: Db) -> None:
    """A later outcome is ignored."""
    operation = begin(db, register(db))
    operations.close(db, operation.id, Outcome.CANCELLED, Reason("first"), NOW)
    operations.close(db, operation.id, Outcome.DONE, Reason("second"), NOW)
    assert operations.get(db, operation.id).outcome is Outcome.CANCELLED


def test_unknown_ids_raise_not_found(db: Db) -> None:
    """For hosts and operations."""
    with pytest.raises(NotFound):
        hosts.get(db, HostId(7))
    with pytest.raises(NotFound):
        operations.get(db, OperationId(7))


def test_removing_a_host_keeps_its_history(db: Db) -> None:
    """Operations and activity rows keep the hostname."""
    host = register(db)
    operation = begin(db, host)
    activity.append(
        db, NewActivity(event="x", message="hello", host_id=host.id, operation_id=operation.id), NOW
    )
    operations.close(db, operation.id, Outcome.DONE, Reason(), NOW)
    hosts.remove(db, host.id)
    assert operations.get(db, operation.id).host_id is None
    assert [line.hostname for line in activity.latest(db, 9, operation_id=operation.id)] == ["nuc1"]


def test_activity_ids_are_not_reused(db: Db) -> None:
    """Ids continue even after deleting all rows, so slow readers notice the gap."""
    assert activity.bounds(db) == (1, 0)
    for _ in range(3):
        activity.append(db, NewActivity(event="x", message="x"), NOW)
    assert activity.bounds(db) == (1, 3)
    db.execute("DELETE FROM activity")
    assert activity.bounds(db) == (4, 3)
    assert activity.append(db, NewActivity(event="x", message="x"), NOW).id == 4
    assert activity.bounds(db) == (4, 4)
    assert [line.id for line in activity.after(db, 0, 10)] == [4]


def test_keeps_ninety_days_of_activity(db: Db) -> None:
    """The latest 90 of 100 days are kept completely."""
    for day in range(100):
        for hour in (1, 11):
            activity.append(db, NewActivity(event="x", message="x"), NOW + timedelta(days=day, hours=hour))
    activity.prune(db, NOW + timedelta(days=99))
    assert activity.bounds(db) == (21, 200)


def test_keeps_a_limited_number_of_rows(db: Db, monkeypatch: pytest.MonkeyPatch) -> None:
    """The latest ones."""
    monkeypatch.setattr(activity, "MOST_KEPT", 10)
    for _ in range(25):
        activity.append(db, NewActivity(event="x", message="x"), NOW)
    activity.prune(db, NOW)
    assert activity.bounds(db) == (16, 25)


def test_a_wrong_clock_does_not_delete_the_history(db: Db) -> None:
    """A clock that is a year ahead for one day deletes only the oldest day."""
    for day in range(activity.KEPT.days):
        activity.append(db, NewActivity(event="x", message="x"), NOW + timedelta(days=day))
    activity.prune(db, NOW - timedelta(days=400))
    activity.prune(db, NOW + timedelta(days=400))
    assert activity.bounds(db) == (1, 90)
    activity.append(db, NewActivity(event="x", message="x"), NOW + timedelta(days=400))
    activity.prune(db, NOW + timedelta(days=400))
    assert activity.bounds(db) == (2, 91)


def sighted(db: Db, mac: Mac, address: str, via: str, at: datetime, firmware: str = "") -> bool:
    """Returns whether the machine is new."""
    seen = Sighting(mac=mac, address=address, via=via, first_seen=at, last_seen=at, firmware=firmware)
    return hosts.note_sightings(db, [seen]) == [seen]


def test_an_ignored_machine_stays_ignored(db: Db) -> None:
    """After more contacts, and with many other machines. Its firmware is kept."""
    sighted(db, A, "192.0.2.1", "dhcp", NOW, "UEFI x64")
    assert hosts.ignore_sighting(db, A, True)
    assert not hosts.ignore_sighting(db, A, True)
    for number in range(hosts.SIGHTINGS_KEPT + 5):
        mac = Mac(f"02:00:00:01:{number >> 8:02x}:{number & 255:02x}")
        sighted(db, mac, "192.0.2.3", "dhcp", NOW + timedelta(minutes=1))
    sighted(db, A, "192.0.2.1", "http", NOW)
    [ignored] = [seen for seen in hosts.sightings(db) if seen.ignored]
    assert ignored.mac == A
    assert ignored.firmware == "UEFI x64"
    assert ignored.times == 2
    assert len(hosts.sightings(db)) == hosts.SIGHTINGS_KEPT + 1
    assert hosts.ignore_sighting(db, A, False)
    assert not any(seen.ignored for seen in hosts.sightings(db))
    with pytest.raises(NotFound):
        hosts.ignore_sighting(db, Mac("02:00:00:02:00:00"), True)


def test_limits_the_number_of_ignored_machines(db: Db) -> None:
    """The least recently seen one is deleted, but not the one just ignored."""

    def number(count: int) -> Mac:
        return Mac(f"02:00:00:01:{count >> 8:02x}:{count & 255:02x}")

    def ignored() -> set[Mac]:
        return {seen.mac for seen in hosts.sightings(db) if seen.ignored}

    for count in range(hosts.SIGHTINGS_KEPT + 1):
        sighted(db, number(count), "192.0.2.3", "dhcp", NOW - timedelta(minutes=count))
        hosts.ignore_sighting(db, number(count), True)
    everyone = {number(count) for count in range(hosts.SIGHTINGS_KEPT + 1)}
    assert ignored() == everyone - {number(hosts.SIGHTINGS_KEPT - 1)}
    sighted(db, A, "192.0.2.1", "dhcp", NOW + timedelta(minutes=1))
    assert A in {seen.mac for seen in hosts.sightings(db)}
    assert len(ignored()) == hosts.SIGHTINGS_KEPT


def test_keeps_the_last_known_firmware(db: Db) -> None:
    """Contacts without firmware do not change it."""
    for said, known in (("", ""), ("BIOS", "BIOS"), ("", "BIOS"), ("UEFI x64", "UEFI x64")):
        sighted(db, A, "192.0.2.1", "dhcp", NOW, said)
        assert [seen.firmware for seen in hosts.sightings(db)] == [known]


def test_a_removed_host_is_listed_as_a_new_machine(db: Db) -> None:
    """Even if the machine was ignored before it was registered."""
    sighted(db, A, "192.0.2.1", "dhcp", NOW)
    hosts.ignore_sighting(db, A, True)
    hosts.remove(db, register(db, "nuc1", A).id)
    assert sighted(db, A, "192.0.2.1", "dhcp", NOW)
    assert [seen.ignored for seen in hosts.sightings(db)] == [False]


def test_counts_and_limits_unknown_machines(db: Db) -> None:
    """Forged MACs replace the oldest entries and cannot fill the database."""
    assert sighted(db, A, "192.0.2.1", "dhcp", NOW)
    assert not sighted(db, A, "192.0.2.2", "http", NOW + timedelta(seconds=1))
    assert [(seen.times, seen.address) for seen in hosts.sightings(db)] == [(2, "192.0.2.2")]
    for number in range(hosts.SIGHTINGS_KEPT + 5):
        mac = Mac(f"02:00:00:01:{number >> 8:02x}:{number & 255:02x}")
        sighted(db, mac, "192.0.2.3", "dhcp", NOW + timedelta(minutes=1))
    assert len(hosts.sightings(db)) == hosts.SIGHTINGS_KEPT
    assert A not in {seen.mac for seen in hosts.sightings(db)}


def test_registering_removes_the_unknown_machine(db: Db) -> None:
    """A registered host is not listed as unknown."""
    sighted(db, A, "192.0.2.1", "dhcp", NOW)
    register(db, "nuc1", A)
    assert hosts.sightings(db) == []
