"""Finding and removing the temporary SSH key, by real shells in a directory that replaces `/`."""

from pathlib import Path
from unittest.mock import AsyncMock, Mock

import pytest
from attrs import frozen

from provd.domain.errors import Invalid, JoinFailed
from provd.proxmox.ssh import key_removal
from support.fake_root import FakeRoot

KEY_BODY = "AAAAC3NzaC1lZDI1NTE5AAAAIIYPXYoVsJrVMtWFkxX0HzOaUO2f0yzmYSmBEbpDrmaN"
KEY = f"ssh-ed25519 {KEY_BODY} provd-operation-17"
ADMIN = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGq7VqJ1Wk0o0o0o0o0o0o0o0o0o0o0o0o0o0o0o0o0o admin"

KEYS2 = "root/.ssh/authorized_keys2"
HOME = "root/.ssh/authorized_keys"
ORG = "root/.ssh/authorized_keys.org"
SHARED = "etc/pve/priv/authorized_keys"


@pytest.fixture(params=["dash", "bash"])
def node(request: pytest.FixtureRequest, tmp_path: Path) -> FakeRoot:
    node = FakeRoot(tmp_path / "o'root $x", request.param)
    node.root.mkdir()
    return node


async def find(node: FakeRoot) -> list[str]:
    done = await node.run(key_removal.find_key_command(KEY_BODY))
    assert done.stderr == ""
    assert done.exit_status == 0
    return done.stdout.splitlines()


async def remove(node: FakeRoot) -> int:
    return (await node.run(key_removal.remove_key_command(KEY_BODY))).exit_status


async def test_a_file_with_only_the_key_is_deleted(node: FakeRoot) -> None:
    """The command can be repeated."""
    node.put(KEYS2, f'restrict,expiry-time="1" {KEY}\n')
    assert await find(node) == [f"/{KEYS2}"]
    assert await remove(node) == await remove(node) == 0
    assert await find(node) == []
    assert list((node.root / "root/.ssh").iterdir()) == []


async def test_other_keys_stay(node: FakeRoot) -> None:
    """In each of the four files, also if the last line has no newline."""
    for name in (KEYS2, HOME, ORG, SHARED):
        node.put(name, f"# a comment\n{ADMIN}\n{KEY}")
    assert await find(node) == [f"/{name}" for name in (KEYS2, HOME, ORG, SHARED)]
    assert await remove(node) == 0
    assert await find(node) == []
    for name in (KEYS2, HOME, ORG, SHARED):
        assert (node.root / name).read_text() == f"# a comment\n{ADMIN}\n"
        assert (node.root / name).stat().st_mode & 0o777 == 0o600


async def test_links_stay_links(node: FakeRoot) -> None:
    """Proxmox VE would merge a file that replaces the link to /etc/pve into the cluster's file."""
    node.put(SHARED, f"{ADMIN}\n{KEY}\n")
    (node.root / "root/.ssh").mkdir(parents=True)
    (node.root / HOME).symlink_to(node.root / SHARED)
    assert await find(node) == [f"/{HOME}", f"/{SHARED}"]
    assert await remove(node) == 0
    assert (node.root / HOME).is_symlink()
    assert (node.root / SHARED).read_text() == f"{ADMIN}\n"
    assert sorted(path.name for path in (node.root / SHARED).parent.iterdir()) == ["authorized_keys"]


async def test_an_unreadable_file_may_contain_the_key(node: FakeRoot) -> None:
    """Such as the link to /etc/pve while that is not mounted."""
    (node.root / "root/.ssh").mkdir(parents=True)
    (node.root / HOME).symlink_to(node.root / SHARED)
    assert await find(node) == [f"/{HOME}"]


async def test_reports_a_file_that_cannot_be_changed(node: FakeRoot) -> None:
    """Without quorum, /etc/pve is read-only. The key is removed from the other files."""
    node.put(KEYS2, f"{KEY}\n")
    node.put(SHARED, f"{KEY}\n")
    (node.root / f"{SHARED}.provd-new").mkdir()
    assert await remove(node) == 1
    assert await find(node) == [f"/{SHARED}"]


@pytest.mark.parametrize("body", ["", "AAAA", f"{KEY_BODY} x", "*" * 50, f"{KEY_BODY}\n"])
def test_rejects_an_invalid_key(body: str) -> None:
    """An empty or short text would match other keys."""
    for command in (key_removal.remove_key_command, key_removal.find_key_command):
        with pytest.raises(Invalid):
            command(body)


@frozen
class AcceptedKey:
    """A `HostSsh` whose host has the key in yet another place."""

    node: FakeRoot
    key = Mock(body=KEY_BODY)
    key_expires: None = None

    async def run(self, _context, action):
        await action(self.node)


async def test_a_key_that_still_works_is_not_reported_as_removed(node: FakeRoot) -> None:
    node.put(KEYS2, f"{KEY}\n")
    context = AsyncMock()
    with pytest.raises(JoinFailed, match="still accepts provd's temporary key"):
        await key_removal.remove_and_verify(context, AcceptedKey(node))
    assert await find(node) == []
    context.report.assert_not_called()
