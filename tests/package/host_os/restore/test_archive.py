"""An archive from a node is untrusted input."""

import gzip
import io
import os
import random
import struct
import tarfile

import pytest
from attrs import evolve

from provd.domain.errors import ProfileFailed
from provd.host_os.config_backup import transfer
from provd.host_os.config_backup.storage import spool
from provd.host_os.config_backup.storage import tar as archive
from provd.host_os.config_backup.storage.tar import Entry, pack, unpack


@pytest.mark.parametrize(
    "files",
    [
        {"../etc/passwd": Entry()},
        {"/etc/passwd": Entry()},
        {"etc/./corosync/authkey": Entry()},
        {"root/link": Entry(link="/etc/corosync"), "root/link/authkey": Entry()},
        {"etc/large": Entry(bytes(10_001))},
        {f"etc/{number}": Entry(bytes(10_000)) for number in range(11)},
    ],
)
def test_rejects_other_paths_and_too_much_data(files, monkeypatch):
    monkeypatch.setattr(archive, "LARGEST_FILE", 10_000)
    monkeypatch.setattr(archive, "LARGEST_ARCHIVE", 100_000)
    with pytest.raises(ProfileFailed):
        unpack(pack(files))


def test_rejects_a_truncated_archive():
    whole = pack({"etc/hosts": Entry(b"text")})
    for length in range(len(whole)):
        with pytest.raises(ProfileFailed):
            unpack(whole[:length])


def tar_with(**fields):
    member = tarfile.TarInfo("file")
    buffer = io.BytesIO()
    for name, value in fields.items():
        setattr(member, name, value)
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        tar.addfile(member)
    return buffer.getvalue()


@pytest.mark.parametrize(
    "plain",
    [
        tar_with(pax_headers={"comment": "x" * archive.LARGEST_HEADER}),
        tar_with(pax_headers={"GNU.sparse.map": "0,0", "GNU.sparse.size": "1000000000000"}),
        tar_with(pax_headers={"size": "-512"}),
        tar_with(pax_headers={"mtime": "inf"}),
        tar_with(type=tarfile.LNKTYPE, linkname="etc/shadow"),
        tar_with(type=tarfile.SYMTYPE),
        tar_with()[:512] + b"x" * 512 + bytes(1024),
        tar_with() + b"more",
    ],
    ids=range(8),
)
def test_rejects_odd_headers_and_data_after_the_end(plain):
    with pytest.raises(ProfileFailed):
        unpack(gzip.compress(plain))


async def test_odd_names_empty_directories_and_large_files_survive(old, new, monkeypatch):
    monkeypatch.setattr(spool, "IN_MEMORY", 10)
    monkeypatch.setattr(transfer, "UPLOAD_PIECE", 100_000)
    names = [f"root/{name}" for name in ("space ", "new\nline", "\udcff", "ü", "-T", "a\\n", "x" * 200)]
    for name in names:
        old.put(name, "text")
    large = random.Random(1).randbytes(spool.CHUNK + 1)
    old.put("root/large", "").write_bytes(large)
    (old.root / "root/empty").mkdir()
    wanted = {*names, "root/large", "root/empty"}
    found = await transfer.fetch(old.run, {*wanted, "root/gone", "gone/too"})
    assert found.keys() == {*wanted, "root"}
    assert Entry(large, mode=0o600).matches(found["root/large"])

    async def twice(command, stdin=b""):
        await new.run(command, stdin)
        return await new.run(command, stdin)

    await transfer.upload(twice, found)
    assert await transfer.fetch(new.run, wanted) == found
    assert not list(new.root.glob("run/provd*"))


async def test_a_snippet_may_end_with_a_space(old):
    old.put("var/lib/vz/snippets/user.yaml ", "text")
    assert (await old.plan()).old.read("var/lib/vz/snippets/user.yaml ") == "text"


async def test_a_file_that_cannot_be_read_is_an_error(old):
    (old.root / "loop").symlink_to("loop")
    with pytest.raises(ProfileFailed, match=r"loop/file: .*Too many levels"):
        await transfer.fetch(old.run, {"etc/hosts", "loop/file"})
    assert not list(old.root.glob("run/provd*"))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can set capabilities")
async def test_acls_and_capabilities_come_back_and_a_mask_never_becomes_the_group(old, new):
    rights = [(0x01, 6, -1), (0x02, 6, 1), (0x04, 0, -1), (0x10, 6, -1), (0x20, 0, -1)]
    attributes = {
        "system.posix_acl_access": struct.pack("<I", 2)
        + b"".join(struct.pack("<HHi", *right) for right in rights),
        "security.capability": struct.pack("<5I", 0x02000001, 1 << 13 | 0x8A, 0, 0, 0),
    }
    file = old.put("key", "secret")
    for name, value in attributes.items():
        os.setxattr(file, name, value)
    entry = (await transfer.fetch(old.run, {"key"}))["key"]
    await transfer.upload(new.run, {"key": entry})
    assert {name: os.getxattr(new.root / "key", name) for name in attributes} == attributes
    assert entry.matches((await transfer.fetch(new.run, {"key"}))["key"])
    for change in ({"acl": ""}, {"capabilities": ""}, {"user": "daemon"}, {"group": "daemon"}):
        assert not entry.matches(evolve(entry, **change))

    await transfer.upload(new.run, {"key": evolve(entry, acl=entry.acl.replace("daemon", "no-such-user"))})
    assert entry.mode == 0o660
    assert (new.root / "key").stat().st_mode & 0o777 == 0o600


async def test_additions_never_crowd_out_essential_files(old, monkeypatch):
    monkeypatch.setattr(archive, "LARGEST_CONTENT", 1_000_000)
    content = random.Random(1).randbytes(700_000)
    old.put("var/lib/vz/snippets/hook", "").write_bytes(content)
    old.put("etc/large", "x" * 400_000)
    assert (await old.plan()).old.files["var/lib/vz/snippets/hook"].content == content
    assert [item.names for item in (await old.forecast()).lost if not item.is_usual] == [("/etc/large",)]
    assert not list(old.root.glob("run/provd*"))


def test_an_owner_without_an_account_on_the_new_system_counts_by_number():
    entry = Entry(user="alice", uid=1500)
    others = (Entry(uid=1500), Entry(uid=1501), Entry(user="bob", uid=1500))
    assert [entry.matches(other) for other in others] == [True, False, False]
