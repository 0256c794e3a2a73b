"""provd survives its own node."""

import json
import shutil
import sqlite3
from contextlib import closing
from functools import partial

from attrs import evolve

from deploy.lab.homelab import CLUSTER_IP
from deploy.lab.machine.hardware import nuc
from deploy.lab.machine.root_directory import write_file
from provd.admin.self_backup.key import new_recovery_key
from scenarios.cluster.connecting import CONNECTION, access_in, connect, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.cluster.handmade_nodes import changed, handmade
from scenarios.replace.replacements import NICS
from scenarios.self_backup.provd_backups import PATH, copies_on, login, lose_provd, restore, until
from scenarios.self_backup.provd_backups import protected as protected
from support.daemon.command import provd


def provd_access(world):
    users, tokens, keys = access_in(world)
    return {*users, *tokens, *(line for line in keys if "provd" in line)}


async def test_gets_provd_and_its_node_back_with_the_root_password_and_the_key(tmp_path):
    async with handmade(tmp_path / "lab") as (world, old, host, files):
        config = world.lab.configuration
        key_file = tmp_path / "key.txt"
        path = f"/api/hosts/{host['id']}"
        assert "provd has no backup" in (await provd("recovery", "status", config=config)).out
        await world.call("POST", f"{path}/snapshots")
        assert (await provd("recovery", "on", str(key_file), config=config)).status == 0
        assert all(copies_on(world, name) for name in ("pve1", "pve2", "pve3"))
        assert len((await world.call("POST", f"{path}/snapshots"))["snapshots"]) == 1
        write_file(old.root / "var/lib/provd-other/data", "text")
        forecast = json.dumps((await world.call("POST", f"{path}/rebuild?dry_run=true"))["forecast"])
        assert "provd-other" in forecast
        assert "provd-copies" not in forecast
        before = provd_access(world)

        def forget(document):
            del document["proxmox"]["existing_node"], document["proxmox"]["join_fingerprint"]
            del document["credentials"]

        await world.power_off(old)
        world.configure(forget)
        (world.lab.directory / "server-types.yaml").unlink()
        shutil.rmtree(await lose_provd(world))
        (tmp_path / "password").write_text(world.password)
        done = await provd(
            "recovery",
            "restore",
            CLUSTER_IP,
            "--key-file",
            str(key_file),
            "--fingerprint",
            world.cluster.fingerprint("pve1"),
            "--password-file",
            str(tmp_path / "password"),
            config=config,
        )
        assert done.status == 0, done
        await until(world, lambda now: not now["handover_owed"])
        assert len(before) == 2
        assert len(provd_access(world)) == 3
        assert before & provd_access(world) == set()
        key = key_file.read_text().split()[3]
        for file in (world.log, *world.database.parent.glob("provd.db*")):
            assert key.encode() not in file.read_bytes()

        new = world.machine(4, hardware=evolve(nuc(NICS[0].mac, "127.77.1.4"), nics=NICS))
        request = {"old_system_is_off": True, "mac": new.mac, "serial": new.serial}
        request["cards"] = {f"nic{number}": nic.mac for number, nic in enumerate(NICS)}
        operation = await world.call("POST", f"{path}/replace", request, expect=202)
        await world.until(host, "pxe_ready")
        world.power_on(new)
        over = await world.until_over(operation)
        assert over["outcome"] == "done"
        assert over["detail"] == ""
        assert changed(new, files) == {name for name in files if name.endswith(".link")}
        await until(world, lambda now: [place["problem"] or "" for place in now["places"]] == [""] * 3)
        assert copies_on(world, "pve3")[0].is_relative_to(new.root)


async def test_skips_damaged_copies_and_locks_the_former_provd_out(protected):
    world, key = protected
    await world.call("POST", f"{PATH}/copies")
    before = provd_access(world)
    former = await lose_provd(world)
    newest = [copies_on(world, name)[-1] for name in ("pve1", "pve2")]
    newest[0].write_bytes(newest[0].read_bytes()[:-1])
    newest[1].write_bytes(newest[1].read_bytes()[:999] + b"damage" + newest[1].read_bytes()[1005:])

    found = await connect(world)
    assert found["other_copies"] == ["pve1", "pve2"]
    assert len(found["other_access"]) == 2
    assert "another recovery key" in (await restore(world, new_recovery_key().reveal(), 422))["detail"]
    assert "typo" in (await restore(world, key[:-2], 422))["detail"]
    body = {"mac": "02:00:00:00:01:08", "server_type": "default", "hostname": "mine"}
    await world.call("POST", "/api/hosts", body, expect=201)
    refused = await restore(world, key, 409)
    assert refused["field"] == "replace"
    assert "the hosts mine" in refused["detail"]
    assert "spare" not in await hosts_of(world)

    done = await restore(world, key.lower().replace("-", " \r\n"), replace=True)
    assert [note.rpartition(" ")[2] for note in done["notes"][:2]] == ["damaged", "incomplete"]
    assert {"spare", "mine"} & set(await hosts_of(world)) == {"spare"}
    assert list(world.database.parent.glob("recovery-*/before/provd.db"))
    await until(world, lambda now: not now["handover_owed"] and now["check"] is None)
    assert not before & provd_access(world)

    await world.kill()
    shutil.rmtree(world.database.parent)
    former.rename(world.database.parent)
    await world.start()
    now = await until(world, lambda now: now["check"] is not None)
    assert "another provd has taken over" in now["check"]["message"]
    await world.call("POST", f"{PATH}/copies", expect=409)


async def test_recovers_without_quorum_and_exchanges_the_credentials_later(protected):
    world, key = protected
    before = provd_access(world)
    await world.node_down("pve2")
    await lose_provd(world)
    assert (await connect(world, 409))["field"] == "recovery_key"
    await restore(world, new_recovery_key().reveal(), 422, login=login(world))

    assert (await restore(world, key, login=login(world)))["source"] == "pve1"
    assert "spare" in await hosts_of(world)
    await until(world, lambda now: "no quorum" in now["check"]["evidence"])
    assert provd_access(world) == before

    await world.node_up("pve2")
    await until(world, lambda now: not now["handover_owed"])
    assert len(provd_access(world)) == 3
    assert before & provd_access(world) == set()
    assert (await world.call("POST", "/api/cluster"))["failure"] == ""


async def test_recovers_from_a_file_when_no_node_is_left_and_arms_no_host(protected, tmp_path):
    world, key = protected
    config = world.lab.configuration
    file = tmp_path / "provd.copy"
    spare = (await hosts_of(world))["spare"]
    operation = await world.call("POST", f"/api/hosts/{spare['id']}/inspect", expect=202)
    await world.call("PATCH", "/api/settings", {"settings": {"server.allowed_hosts": ["old.example"]}})
    assert (await provd("recovery", "download", str(file), config=config)).status == 0
    for name in world.nodes:
        await world.node_down(name)
    await lose_provd(world)
    token = (await provd("token", "create", "present", "--role", "operate", config=config)).out.strip()

    (tmp_path / "key").write_text(key, encoding="utf-16")
    command = ("recovery", "restore", "--key-file", str(tmp_path / "key"), "--file")
    (tmp_path / "cut").write_bytes(file.read_bytes()[:-30])
    assert "incomplete" in (await provd(*command, str(tmp_path / "cut"), config=config)).err
    done = await provd(*command, str(file), config=config)
    assert done.status == 0, done
    assert f"Paused inspection {operation['id']}" in done.err, done
    assert (await world.operation(operation))["paused"]
    assert "kernel" not in (await world.request_script(spare["mac"])).text
    assert world.rows("SELECT key FROM settings WHERE key = 'server.allowed_hosts'") == []

    operator = partial(world.client.request, headers={"Authorization": f"Bearer {token}"})
    assert "can still log in" in (await operator("GET", PATH)).json()["check"]["message"]
    for request in (
        "PUT ",
        "DELETE ",
        "POST /key",
        "POST /keep",
        "GET /file",
        "POST /restore",
        "PATCH /upload",
    ):
        method, _, path = request.partition(" ")
        assert (await operator(method, f"{PATH}{path}")).status_code == 403


async def test_keeps_few_copies_and_says_where_it_cannot_write(protected, tmp_path):
    world, _ = protected
    nas = tmp_path / "nas"
    stat = world.nodes["pve2"].root / "usr/local/bin/stat"
    await world.call("PUT", f"{PATH}/directory", {"directory": str(nas)}, expect=422)
    nas.mkdir()
    await world.call("PUT", f"{PATH}/directory", {"directory": str(nas)})
    for _ in range(3):
        await world.call("POST", f"{PATH}/copies")
    kept = copies_on(world, "pve2")
    assert len(kept) == 3
    assert len(list(nas.glob("*.copy"))) == 3

    write_file(stat, "#!/bin/sh\necho 1000 4096\n")
    stat.chmod(0o755)
    shutil.rmtree(nas)
    nas.mkdir()
    found = await world.call("POST", f"{PATH}/copies")
    problems = {place["name"]: place["problem"] for place in found["places"]}
    assert problems["pve1"] == ""
    assert "free, but needs" in problems["pve2"]
    assert "not mounted" in problems[str(nas)]
    assert list(nas.iterdir()) == []
    assert copies_on(world, "pve2") == kept
    assert found["check"]["result"] == "warning"

    stat.unlink()
    await world.call("PUT", PATH, {"recovery_key": new_recovery_key().reveal()})
    [only] = copies_on(world, "pve2")
    await world.call("PATCH", "/api/settings", {"settings": {"install.country": "de"}})
    await until(world, lambda _: copies_on(world, "pve2")[-1] != only)
    assert "/var/lib/provd-copies on pve1, pve2" in json.dumps(await world.call("DELETE", CONNECTION))


async def test_without_a_key_it_removes_only_what_the_owner_names(protected):
    world, _ = protected
    before = provd_access(world)
    await lose_provd(world)
    await connect(world)
    former = copies_on(world, "pve1")
    assert "former provd" in (await world.call("GET", PATH))["check"]["message"]
    key = await world.call("POST", f"{PATH}/key")
    assert (
        "Another provd" in (await world.call("PUT", PATH, {"recovery_key": key["file"]}))["check"]["message"]
    )
    assert await world.call("DELETE", f"{PATH}/others") == {"left": []}
    assert len(provd_access(world)) == 3
    assert before & provd_access(world) == set()
    assert await world.call("DELETE", PATH) == {"left": []}
    assert copies_on(world, "pve1") == former
    assert (await world.call("GET", PATH))["check"] is None
    await world.call("DELETE", f"{PATH}/others?with_copies=true")
    assert copies_on(world, "pve1") == []


async def test_starts_without_its_sealing_key_and_connects_again(protected):
    world, _ = protected
    await world.stop()
    (world.database.parent / "sealing.key").unlink()
    await world.start()
    assert "another database key" in (await world.call("GET", PATH))["check"]["message"]
    assert (await connect(world))["other_copies"] == ["pve1", "pve2"]
    assert "spare" in await hosts_of(world)


async def test_reports_copies_that_are_too_old(protected):
    world, _ = protected
    await world.stop()
    for name in world.nodes:
        await world.node_down(name)
    with closing(sqlite3.connect(world.database)) as db, db:
        db.execute("UPDATE copy_places SET taken_at = '2020-01-01T00:00:00+00:00'")
    await world.start()
    assert "2020-01-01, which is too old" in (await world.call("POST", f"{PATH}/copies"))["check"]["message"]
    assert "recovery:overdue" in (await provd("attention", "list", config=world.lab.configuration)).out


async def test_what_the_files_set_comes_back_as_settings(unconnected, tmp_path):
    world = unconnected
    config = unconnected.lab.configuration
    secret = tmp_path / "secret"
    types = world.lab.directory / "server-types.yaml"
    secret.write_text("json://127.0.0.1/secret")
    secret.chmod(0o600)
    common = {"display_name": "NUC", "boot_disk": "/dev/nvme0n1", "hostname_prefix": "nuc"}
    ipmi = {"driver": "ipmi", "address": "127.0.0.1", "username": "admin", "password_file": str(secret)}
    fence = {"driver": "fence", "agent": "fence_dummy", "options": ["status_file=/x"]}
    drivers = {"bmc": ipmi, "own": fence}
    types.write_text(
        json.dumps({"server_types": {key: common | {"power": [driver]} for key, driver in drivers.items()}})
    )
    world.configure(
        lambda document: document.update(notify={"phone": {"url_file": str(secret), "events": ["hardware"]}})
    )
    await world.restart_killed()
    (tmp_path / "key").write_text(key := new_recovery_key().reveal())
    await world.call("PUT", PATH, {"recovery_key": key})
    assert (await provd("recovery", "download", str(tmp_path / "copy"), config=config)).status == 0

    types.unlink()
    world.configure(lambda document: document.pop("notify"))
    await lose_provd(world)
    files = ("--key-file", str(tmp_path / "key"), "--file", str(tmp_path / "copy"))
    done = await provd("recovery", "restore", *files, config=config)
    assert "These need the files: the power drivers of the server type own\n" in done.err, done
    sealed = {key for (key,) in world.rows("SELECT key FROM settings WHERE sealed IS NOT NULL")}
    assert sealed == {"credentials.root_password_hash", "notify.phone", "server_types.bmc"}
    await world.call("PATCH", "/api/settings", {"settings": {"install.country": "de"}})
    [kept] = world.database.parent.glob(f"recovery-*/files{secret}")
    assert kept.read_text() == secret.read_text()


async def test_a_wrong_key_does_not_hide_the_former_provd(protected):
    world, _ = protected
    await world.call("POST", f"{PATH}/copies")
    await lose_provd(world)
    await restore(world, new_recovery_key().reveal(), 422, login=login(world))
    assert "backups of a former provd" in (await world.call("GET", PATH))["check"]["message"]
    await world.call("DELETE", PATH)
    assert "Another provd" in (await world.call("GET", PATH))["check"]["message"]


async def test_copies_that_are_newer_than_a_file_stay(protected, tmp_path):
    world, key = protected
    config = world.lab.configuration
    file = tmp_path / "provd.copy"
    assert (await provd("recovery", "download", str(file), config=config)).status == 0
    await world.call("POST", f"{PATH}/copies")
    newer = copies_on(world, "pve1")[-1]
    await lose_provd(world)
    (tmp_path / "key").write_text(key)
    options = ["--key-file", str(tmp_path / "key"), "--file", str(file)]
    assert (await provd("recovery", "restore", *options, config=config)).status == 0
    await until(world, lambda now: not now["handover_owed"])
    await world.call("POST", f"{PATH}/copies", expect=409)
    await world.call("DELETE", PATH)
    assert (await world.call("PUT", PATH, {"recovery_key": key}))["newer_copies"] == ["pve1", "pve2"]
    assert newer in copies_on(world, "pve1")

    assert (await provd("recovery", "keep", "--yes", config=config)).status == 0
    assert copies_on(world, "pve1")[-1] > newer
    await world.call("POST", f"{PATH}/keep", expect=409)


async def test_a_copy_on_a_dead_node_does_not_count_and_is_not_forgotten(protected):
    world, _ = protected
    for name in ("pve1", "pve2"):
        await world.node_down(name)
    await world.call("POST", "/api/cluster")
    assert "no backup on another machine" in (await world.call("GET", PATH))["check"]["message"]
    key = await world.call("POST", f"{PATH}/key")
    await world.call("PUT", PATH, {"recovery_key": key["file"]})
    assert len((await world.call("DELETE", PATH))["left"]) == 2


async def test_connect_names_the_command_that_removes_a_former_provd(protected, tmp_path):
    world, _ = protected
    former_access = provd_access(world)
    assert former_access
    await lose_provd(world)
    (tmp_path / "password").write_text(world.password)
    options = ["--fingerprint", login(world)["fingerprint"], "--password-file", str(tmp_path / "password")]
    done = await provd("cluster", "connect", CLUSTER_IP, *options, config=world.lab.configuration)
    assert done.status == 0
    assert "`provd recovery others --remove`" in done.err

    copies = copies_on(world, "pve1")
    assert copies
    remove = partial(provd, "recovery", "others", "--remove", "--yes", config=world.lab.configuration)
    assert (await remove()).status == 0
    assert former_access.isdisjoint(provd_access(world))
    assert copies_on(world, "pve1") == copies
    assert (await remove("--with-copies")).status == 0
    assert copies_on(world, "pve1") == []


async def test_commands_make_a_backup_and_remove_all_only_with_consent(protected):
    world, _ = protected
    recovery = partial(provd, "recovery", config=world.lab.configuration)
    newest = copies_on(world, "pve1")[-1]
    assert (await recovery("copy")).status == 0
    assert (await recovery("off")).status != 0
    assert copies_on(world, "pve1")[-1] > newest
    assert (await recovery("off", "--yes")).status == 0
    assert copies_on(world, "pve1") == []
    assert copies_on(world, "pve2") == []
