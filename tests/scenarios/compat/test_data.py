"""Everything that a release has stored is there after an update."""

import io
import json
import sqlite3
import tarfile
from contextlib import closing
from unittest.mock import ANY

import httpx
import pytest

from provd.config.provisioning import load_config
from provd.config.server_types import load_server_types
from scenarios.compat.snapshots import FIRST, RELEASES, load, write_database, write_state
from scenarios.compat.stopped_operations import TOO_OLD, stopped
from support.daemon.command import provd

each_release = pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)

IMAGE = "proxmox-ve_9.2-1"
COMPUTED = {"expected", "expected_by", "attention", "usual", "memory_needed_mib"}
"""These fields are not stored."""


def assert_contains(now, before, path=""):
    if isinstance(before, dict):
        if path.endswith(".health") and (before["status"], before["pools_checked_at"]) == ("well", None):
            before = before | {"status": "unknown", "message": ANY}  # 0.6.0 called unread pools well.
        for key in before.keys() - COMPUTED:
            assert_contains(now[key], before[key], f"{path}.{key}")
    elif isinstance(before, list):
        older = now[-len(before) :] if path.endswith(".activity") else now
        for item, other in zip(older, before, strict=True):
            assert_contains(item, other, f"{path}[]")
    else:
        assert now == before, path


@each_release
async def test_all_data_is_there(world, release):
    snapshot = load(release / "data.yaml")
    write_state(world, release, snapshot)
    await world.start()
    if release in TOO_OLD:  # Its running rebuild is paused.
        for host in snapshot["lists"]["hosts"]["hosts"]:
            host["armed_until"] = None
        for operation in snapshot["lists"]["operations"]["operations"]:
            if operation["outcome"] is None:
                operation["paused"] = ANY
    for path, before in snapshot["lists"].items():
        assert_contains(await world.call("GET", f"/api/{path}"), before, path)

    access = snapshot["access"]
    async with httpx.AsyncClient(base_url=world.lab.public_url, trust_env=False) as client:
        for headers, status in (
            ({"Authorization": f"Bearer {access['valid']}"}, 200),
            ({"Authorization": f"Bearer {access['revoked']}"}, 401),
            ({"Cookie": access["cookie"]}, 200),
        ):
            assert (await client.get("/api/hosts", headers=headers)).status_code == status
        assert (await client.post("/sign-in", data={"token": access["link"]})).status_code == 303
    for page in ("/", "/hosts/1", "/hosts/3", "/ops/1", "/ops/2", "/ops/3", "/images"):
        assert (await world.client.get(page)).status_code == 200, page
    verified = await provd("image", "verify", IMAGE, config=world.lab.configuration)
    assert verified.status == 0, verified.err


@each_release
async def test_the_first_apply_keeps_addresses_and_disks(world, release):
    """Some records have no such options, so one host gets them as its release stored them."""
    write_state(world, release, load(release / "data.yaml"))
    machine = {
        "address": {"cidr": "192.0.2.21/24", "gateway": "192.0.2.1", "dns": "192.0.2.1"},
        "filesystem": "zfs",
        "raid": "raid1",
        "disks": ["SERIAL1", "SERIAL2"],
    }
    with closing(sqlite3.connect(world.database)) as db, db:
        db.execute("UPDATE hosts SET options = json_patch(options, ?) WHERE id = 1", (json.dumps(machine),))
    await world.start()
    before = (await world.call("GET", "/api/hosts"))["hosts"]
    assert any(machine.items() <= host["options"].items() for host in before)
    for left_out in ((), machine):
        file = [
            {
                "mac": host["mac"],
                "server_type": host["server_type"],
                "options": {key: value for key, value in host["options"].items() if key not in left_out},
            }
            for host in before
        ]
        assert (await world.call("POST", "/api/hosts/apply", {"hosts": file}))["changes"] == []
    after = (await world.call("GET", "/api/hosts"))["hosts"]
    assert [host["options"] for host in after] == [host["options"] for host in before]


@pytest.mark.parametrize(
    "release", [release for release in RELEASES if release.name != FIRST], ids=lambda release: release.name
)
async def test_a_backup_is_restored(world, release, tmp_path):
    snapshot = load(release / "backup.yaml")
    backup = tmp_path / "backup.db"
    write_database(backup, release, snapshot["rows"])
    restored = await provd("restore", str(backup), "--yes", config=world.lab.configuration)
    assert restored.status == 0, restored.err
    await world.start()
    before = load(release / "data.yaml")["lists"]["hosts"]["hosts"]
    kept = [
        {key: host[key] for key in ("hostname", "mac", "state", "options", "protected")} for host in before
    ]
    assert_contains((await world.call("GET", "/api/hosts"))["hosts"], kept)
    running, *ended = (await world.call("GET", "/api/operations"))["operations"]
    assert ("before 0.9.0" if release in TOO_OLD else "restored") in running["paused"]
    assert [operation["outcome"] for operation in ended] == ["cancelled", "done"]


@pytest.mark.parametrize(
    "release",
    [release for release in RELEASES if (release / "recovery.copy").exists()],
    ids=lambda release: release.name,
)
async def test_provd_is_recovered_from_a_copy(world, release, tmp_path):
    before = load(release / "recovery.yaml")
    key = tmp_path / "key"
    key.write_text(before["key"])
    await world.start()
    words = ("recovery", "restore", "--key-file", str(key), "--file", str(release / "recovery.copy"))
    restored = await provd(*words, config=world.lab.configuration)
    assert restored.status == 0, restored.err
    kept = [{key: host[key] for key in ("hostname", "mac", "options")} for host in before["hosts"]]
    assert_contains((await world.call("GET", "/api/hosts"))["hosts"], kept)
    settings = {
        setting["key"]: setting["value"] for setting in (await world.call("GET", "/api/settings"))["settings"]
    }
    assert settings["install.country"] == "de"
    [inspection] = (await world.call("GET", "/api/operations"))["operations"]
    assert inspection["kind"] == "inspection"
    assert inspection["paused"]


@stopped("saved-files")
async def test_saved_settings_and_archives_open_whole(world, file):
    snapshot = load(file)
    write_state(world, file.parents[1], snapshot)
    await world.start()
    listed = await world.call("GET", "/api/hosts/1/files/sources")
    # These archives do not say what they hold, so they no longer expire.
    recorded = [source | {"expires_at": None} for source in snapshot["sources"]["sources"]]
    assert_contains(listed, snapshot["sources"] | {"sources": recorded})
    assert {source["kind"] for source in listed["sources"]} == {"archive", "snapshot"}
    for source in listed["sources"]:
        download = await world.client.get(f"/api/hosts/1/files/download?source={source['name']}")
        with tarfile.open(fileobj=io.BytesIO(download.raise_for_status().content)) as archive:
            for path, text in snapshot["files"][source["kind"]].items():
                assert archive.extractfile(path).read().decode() == text


@each_release
def test_the_example_files_are_valid(release):
    assert load_config(release / "examples/provisioning.yaml", {}).server.public_url
    assert load_server_types(release / "examples/server-types.yaml")
