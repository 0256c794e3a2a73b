"""The SSH key of a failed join: kept for a retry, and always deleted later."""

from datetime import UTC, datetime, timedelta

from provd.domain.hosts import Host, HostOptions, Mac, OperationId
from provd.store import hosts
from provd.store.cluster import rejoins
from provd.store.cluster.rejoins import Retry
from provd.store.database import Db
from provd.store.operations import SealedKey

NOW = datetime(2026, 11, 22, 12, 0, 0, tzinfo=UTC)
TICK = timedelta(milliseconds=1)


def register(db: Db, number: int = 1) -> Host:
    mac = Mac(f"02:00:00:00:00:{number:02x}")
    return hosts.register(db, f"nuc{number}", mac, "nuc", HostOptions(), NOW)


def retry(number: int = 17, expires_at: datetime = NOW + timedelta(days=1)) -> Retry:
    key = SealedKey(public_line=f"ssh-ed25519 AAAA {number}", sealed=bytes([number, 0, 255]))
    return Retry(operation_id=OperationId(number), key=key, expires_at=expires_at)


def test_reads_a_retry_as_written(db: Db) -> None:
    """Only for its host. Its operation may be deleted already."""
    host = register(db, 1)
    other = register(db, 2)
    rejoins.put(db, host.id, retry())
    assert rejoins.of(db, host.id, NOW) == retry()
    assert rejoins.of(db, other.id, NOW) is None


def test_a_host_has_only_the_latest_key(db: Db) -> None:
    """The key of the last failed join is the one on the host."""
    host = register(db)
    rejoins.put(db, host.id, retry(17))
    later = retry(18, NOW + timedelta(days=2))
    rejoins.put(db, host.id, later)
    assert rejoins.of(db, host.id, NOW) == later


def test_it_expires(db: Db) -> None:
    """Exactly at `expires_at`, even if it is not deleted yet."""
    host = register(db)
    rejoins.put(db, host.id, retry(expires_at=NOW))
    assert rejoins.of(db, host.id, NOW - TICK) is not None
    assert rejoins.of(db, host.id, NOW) is None


def test_deletes_only_expired_keys(db: Db) -> None:
    """Valid keys are kept."""
    old = register(db, 1)
    young = register(db, 2)
    rejoins.put(db, old.id, retry(17, NOW))
    rejoins.put(db, young.id, retry(18, NOW + TICK))
    rejoins.forget_expired(db, NOW)
    assert [row["host_id"] for row in db.execute("SELECT host_id FROM retries")] == [young.id]


def test_deletes_the_key_on_request_or_with_its_host(db: Db) -> None:
    """Deleting a missing key is a no-op."""
    one = register(db, 1)
    other = register(db, 2)
    for host in (one, other):
        rejoins.put(db, host.id, retry())
    rejoins.forget(db, one.id)
    rejoins.forget(db, one.id)
    assert rejoins.of(db, one.id, NOW) is None
    assert rejoins.of(db, other.id, NOW) is not None
    hosts.remove(db, other.id)
    assert db.execute("SELECT count(*) FROM retries").fetchone()[0] == 0
