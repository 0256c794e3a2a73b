"""Tokens, links and sessions in a real database file."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest
import trio
from attrs import evolve

from provd.domain.errors import Conflict, NotFound
from provd.domain.roles import Role
from provd.store.admin import auth
from provd.store.database import Store, migrate, migrations, open_store, timestamp

ANNA = auth.User(name="anna", role=Role.OPERATE)
NOON = datetime(2026, 5, 1, 12, tzinfo=UTC)
SECOND = timedelta(seconds=1)


async def test_token_is_found_by_its_hash_alone(store: Store) -> None:
    """Other hashes find nothing."""
    await store.write(lambda db: auth.add_token(db, "laptop", b"1" * 32, NOON))
    token = store.read(lambda db: auth.token_of(db, b"1" * 32))
    assert token is not None
    assert token.name == "laptop"
    assert token.created_at == NOON
    assert token.last_used_at is None
    assert token.revoked_at is None
    assert store.read(lambda db: auth.token_of(db, b"2" * 32)) is None


async def test_the_name_of_an_active_token_is_unique(store: Store) -> None:
    """The name of a revoked token can be reused."""
    await store.write(lambda db: auth.add_token(db, "laptop", b"1" * 32, NOON))
    with pytest.raises(Conflict, match="'laptop'"):
        await store.write(lambda db: auth.add_token(db, "laptop", b"2" * 32, NOON))
    await store.write(lambda db: auth.revoke_token(db, "laptop", NOON))
    await store.write(lambda db: auth.add_token(db, "laptop", b"3" * 32, NOON))
    assert [token.revoked_at for token in store.read(auth.tokens)] == [None]
    assert store.read(lambda db: auth.token_of(db, b"1" * 32)) is None


async def test_an_expired_token_is_listed_as_such(store: Store) -> None:
    """And its name can be reused."""
    await store.write(
        lambda db: auth.add_token(db, "ci", b"1" * 32, NOON, role=Role.VIEW, expires_at=NOON + SECOND)
    )
    [token] = store.read(auth.tokens)
    assert token.role == Role.VIEW
    assert token.state(NOON) == "valid"
    assert token.state(NOON + SECOND) == "expired"
    with pytest.raises(Conflict):
        await store.write(lambda db: auth.add_token(db, "ci", b"2" * 32, NOON))
    await store.write(lambda db: auth.add_token(db, "ci", b"2" * 32, NOON + SECOND))


async def test_replaces_a_token_with_the_same_name(store: Store) -> None:
    """Only the new token is left."""
    await store.write(lambda db: auth.add_token(db, "environment", b"1" * 32, NOON))
    await store.write(lambda db: auth.replace_token(db, "environment", b"2" * 32, NOON))
    assert store.read(lambda db: auth.token_of(db, b"1" * 32)) is None
    assert store.read(lambda db: auth.token_of(db, b"2" * 32)) is not None


async def test_a_token_can_be_revoked_once(store: Store) -> None:
    """It stays listed. Revoking it again, or an unknown token, raises `NotFound`."""
    await store.write(lambda db: auth.add_token(db, "laptop", b"1" * 32, NOON))
    await store.write(lambda db: auth.revoke_token(db, "laptop", NOON + SECOND))
    assert [token.revoked_at for token in store.read(auth.tokens)] == [NOON + SECOND]
    for name in ("laptop", "stranger"):
        with pytest.raises(NotFound, match=name):
            await store.write(partial(auth.revoke_token, name=name, at=NOON))


async def test_records_the_last_use(store: Store) -> None:
    """`last_used_at` has the latest time."""
    await store.write(lambda db: auth.add_token(db, "laptop", b"1" * 32, NOON))
    [token] = store.read(auth.tokens)
    await store.write(lambda db: auth.touch_token(db, token.id, NOON + SECOND))
    assert [token.last_used_at for token in store.read(auth.tokens)] == [NOON + SECOND]


async def test_link_works_once(store: Store) -> None:
    """A used link and an unknown link are rejected."""
    await store.write(lambda db: auth.add_link(db, b"1" * 32, NOON, NOON + 2 * SECOND, ANNA))
    assert not await store.write(lambda db: auth.use_link(db, b"2" * 32, NOON))
    assert await store.write(lambda db: auth.use_link(db, b"1" * 32, NOON + SECOND)) == ANNA
    assert not await store.write(lambda db: auth.use_link(db, b"1" * 32, NOON + SECOND))


async def test_link_expires(store: Store) -> None:
    """Exactly at `expires_at`."""
    await store.write(lambda db: auth.add_link(db, b"1" * 32, NOON, NOON + SECOND, ANNA))
    assert not await store.write(lambda db: auth.use_link(db, b"1" * 32, NOON + SECOND))


async def test_deletes_used_and_expired_links(store: Store) -> None:
    """When a new link is added. Valid links are kept."""
    for number, expires in ((b"1", SECOND), (b"2", 9 * SECOND), (b"3", 9 * SECOND)):
        await store.write(
            partial(auth.add_link, hash=number * 32, at=NOON, expires_at=NOON + expires, user=ANNA)
        )
    await store.write(lambda db: auth.use_link(db, b"2" * 32, NOON))
    later = NOON + 2 * SECOND
    await store.write(lambda db: auth.add_link(db, b"4" * 32, later, later + SECOND, ANNA))
    kept = store.read(lambda db: [row["hash"][:1] for row in db.execute("SELECT hash FROM sign_in_links")])
    assert sorted(kept) == [b"3", b"4"]


async def test_session_exists_until_it_ends(store: Store) -> None:
    """It records when it was last seen."""
    session = await store.write(lambda db: auth.add_session(db, b"1" * 32, NOON, ANNA, "10.0.0.9", "Firefox"))
    assert session.name == "anna"
    assert session.user == ANNA
    assert session.last_seen_at == NOON
    await store.write(lambda db: auth.touch_session(db, b"1" * 32, NOON + SECOND))
    session = evolve(session, last_seen_at=NOON + SECOND)
    assert store.read(lambda db: auth.session(db, b"1" * 32)) == session
    assert store.read(auth.sessions) == [session]
    assert await store.write(lambda db: auth.end_session(db, session.id)) == session
    assert store.read(lambda db: auth.session(db, b"1" * 32)) is None
    with pytest.raises(NotFound):
        await store.write(lambda db: auth.end_session(db, session.id))


async def test_deletes_old_and_idle_sessions(store: Store) -> None:
    """Each limit applies separately."""
    for number, at in ((b"1", NOON), (b"2", NOON + 5 * SECOND), (b"3", NOON + 5 * SECOND)):
        await store.write(partial(auth.add_session, hash=number * 32, at=at, user=ANNA))
    for number in (b"1", b"3"):
        await store.write(partial(auth.touch_session, hash=number * 32, at=NOON + 9 * SECOND))
    await store.write(
        lambda db: auth.forget_sessions(db, created_before=NOON + SECOND, seen_before=NOON + 6 * SECOND)
    )
    alive = [n for n in (b"1", b"2", b"3") if store.read(partial(auth.session, hash=n * 32))]
    assert alive == [b"3"]


def test_credentials_survive_the_migration_to_roles(tmp_path: Path) -> None:
    """With all rights."""
    with closing(sqlite3.connect(tmp_path / "old.db", isolation_level=None)) as db:
        migrate(db, migrations()[:13])
        at = timestamp(NOON)
        db.execute("INSERT INTO tokens (name, hash, created_at) VALUES ('ci', ?, ?)", (b"1", at))
        db.execute("INSERT INTO sessions VALUES (?, ?, ?)", (b"2", at, at))
        db.execute("INSERT INTO sign_in_links VALUES (?, ?, ?, NULL)", (b"3", at, timestamp(NOON + SECOND)))
    with open_store(tmp_path / "old.db") as store:
        token, session = store.read(lambda db: (auth.token_of(db, b"1"), auth.session(db, b"2")))
        assert token is not None
        assert token.role == Role.ADMIN
        assert token.state(NOON) == "valid"
        assert session is not None
        assert session.name == "admin (browser 1)"
        assert session.user.role == Role.ADMIN
        assert trio.run(store.write, lambda db: auth.use_link(db, b"3", NOON)) == auth.User()
