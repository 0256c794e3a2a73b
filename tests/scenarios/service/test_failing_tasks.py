"""Neither a background task nor a stored value ends the daemon."""

import json
import sqlite3
from contextlib import closing
from functools import partial

from provd.admin.doctor.background import BackgroundChecks
from provd.admin.settings.settings import Settings
from provd.baremetal.images.fetch import Fetcher
from provd.cluster.monitor import ClusterMonitor
from provd.monitoring.notifications.notifier import Notifier
from provd.web.http import server
from support.daemon.command import provd
from support.daemon.world import patch_daemons

TYPO = "http://mirror..invalid"


async def fail(*_, **__):
    raise RuntimeError("a bug")


def break_tasks(patch):
    """Each HTTP server fails once, after its start."""
    patch.setattr(ClusterMonitor, "serve", fail)
    patch.setattr(Notifier, "serve", fail)
    patch.setattr(BackgroundChecks, "watch", fail)
    patch.setattr(Settings, "wait_until_due", fail)
    patch.setattr(Fetcher, "fetch", fail)
    serve = server.serve
    failures = [1, 2]

    async def serve_later(app, sockets, *, task_status, **more):
        if failures:
            failures.pop()
            for socket in sockets:
                socket.close()
            task_status.started()
            await fail()
        await serve(app, sockets, task_status=task_status, **more)

    patch.setattr(server, "serve", serve_later)


async def problems(world):
    return {
        problem["name"]: problem["message"]
        for problem in (await world.call("GET", "/api/status"))["problems"]
    }


async def test_failing_tasks_are_shown_and_the_rest_works(world, monkeypatch):
    patch_daemons(monkeypatch, break_tasks)
    await world.start()
    download = {"url": "http://127.0.0.1:1/x.iso", "sha256": "ab" * 32}
    job = await world.call("POST", "/api/images/downloads", download, expect=202)
    path = f"/api/images/jobs/{job['id']}"
    job = await world.when(partial(world.call, "GET", path), lambda now: now["state"] != "running")
    assert job["state"] == "failed"
    assert job["detail"] == "internal error (RuntimeError)"
    assert not list((world.lab.directory / "state/images").glob(".fetched/*/source.json"))

    await world.register(world.machine(1))
    shown = (await problems(world))["Background tasks"]
    for task in (
        "cluster watch",
        "notifications",
        "check of URL and clock",
        "watch of the settings",
        "web server",
    ):
        assert f"The {task} failed" in shown
    assert "Background tasks" in (await world.call("GET", "/healthz"))["problems"]
    assert "RuntimeError: a bug" in world.log.read_text()


async def test_a_stored_typo_is_ignored_and_can_be_removed_while_provd_is_stopped(world):
    run = partial(provd, config=world.lab.configuration)
    await world.start()
    assert (await run("settings", "set", "proxmox.iso_mirror", TYPO)).status == 2
    download = {"url": f"{TYPO}/x.iso", "sha256": "ab" * 32}
    assert (await world.call("POST", "/api/images/downloads", download, expect=422))["field"] == "url"
    assert (await run("settings", "set", "install.mailto", "root@example.org")).status == 0
    await world.stop()

    # What an older provd has accepted.
    world.configure(lambda document: document["proxmox"].pop("iso_mirror", None))
    with closing(sqlite3.connect(world.database)) as db, db:
        db.execute("INSERT INTO settings (key, value) VALUES ('proxmox.iso_mirror', ?)", [json.dumps(TYPO)])
    source = world.lab.directory / "state/images/.fetched" / download["sha256"] / "source.json"
    source.parent.mkdir(parents=True)
    source.write_text(json.dumps({**download, "name": None, "make_default": False, "by": "ann"}))
    await world.start()
    assert "proxmox.iso_mirror" in (await problems(world))["Settings"]
    job = await world.when(partial(world.call, "GET", "/api/images/jobs/1"), lambda now: now["detail"])
    assert "the host name is invalid" in job["detail"]
    await world.stop()

    assert (await run("settings", "unset", "proxmox.iso_miror")).status == 2
    assert (await run("settings", "unset", "proxmox.iso_mirror")).status == 0
    assert world.rows("SELECT key FROM settings") == [("install.mailto",)]
    await world.start()
    assert "Settings" not in await problems(world)
