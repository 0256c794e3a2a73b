"""Images over HTTP: the API, resumable uploads to a real server, and the page."""

from collections.abc import AsyncIterator
from hashlib import sha256
from pathlib import Path
from typing import Any

import httpx
import pytest
import trio
from quart_trio import QuartTrio

from package.baremetal.images.iso_maker import make_iso
from package.web import node
from package.web.http.route_classes import unclassified
from provd.baremetal.images.jobs import ImageJobs, open_image_jobs
from provd.baremetal.images.uploads import LARGEST_CHUNK
from provd.config.provisioning import load_config
from provd.config.server_types import ServerTypes
from provd.domain.errors import Conflict
from provd.store.change_signal import ChangeSignal
from provd.store.database import open_store
from provd.store.host_changes import AppState
from provd.web.app import IdConverter
from provd.web.baremetal import images
from provd.web.http import auth as http_auth
from provd.web.http import errors, request_security, server
from provd.web.rendering import Pages
from support.timeouts import TIMEOUT

EXAMPLES = Path(__file__).parents[4] / "deploy" / "examples"
STATIC = Path(__file__).parents[4] / "static"
NAME = "proxmox-ve_9.2-1"
CHUNK = {"Content-Type": "application/offset+octet-stream"}


@pytest.fixture
async def jobs(tmp_path: Path) -> AsyncIterator[ImageJobs]:
    config = load_config(EXAMPLES / "provisioning.yaml", {"STATE_DIRECTORY": str(tmp_path / "state")})
    with open_store(config.paths.state_dir / "provd.db") as store:
        async with open_image_jobs(config, AppState(store, ChangeSignal())) as jobs:
            yield jobs


def app_of(jobs: ImageJobs, *, auth: bool = False) -> QuartTrio:
    app = QuartTrio("test", static_folder=None)
    app.url_map.converters["id"] = IdConverter
    errors.install(app)
    request_security.install(
        app,
        request_security.SecurityConfig(public_url="http://localhost", auth=auth),
        jobs.library.app_state,
    )
    pages = Pages(ServerTypes(EXAMPLES / "server-types.yaml"), jobs.library.app_state.store)
    app.register_blueprint(images.blueprint(jobs, pages))
    assert unclassified(app) == []
    return app


@pytest.fixture
def app(jobs: ImageJobs) -> QuartTrio:
    return app_of(jobs)


@pytest.fixture(scope="session")
def iso(tmp_path_factory: pytest.TempPathFactory) -> Path:
    more = {"/pve-base.squashfs": bytes(range(256)) * 12_000}
    return make_iso(tmp_path_factory.mktemp("iso") / "a.iso", more=more)


async def ask(app: QuartTrio, method: str, path: str, **more: Any) -> tuple[int, Any]:
    response = await app.test_client().open(path, method=method, **more)
    return response.status_code, await response.get_json()


async def ended(jobs: ImageJobs, job_id: int) -> None:
    with trio.fail_after(TIMEOUT):
        await jobs.get(job_id).over.wait()


async def imported(app: QuartTrio, jobs: ImageJobs, iso: Path, **more: str) -> None:
    status, job = await ask(app, "POST", "/api/images", json={"path": str(iso)} | more)
    assert status == 202
    await ended(jobs, job["id"])


async def test_image_requests(app: QuartTrio, jobs: ImageJobs, iso: Path) -> None:
    """Import from a path, list, verify, set as default and remove."""
    assert await ask(app, "GET", "/api/images") == (200, {"images": [], "tools": [], "problems": []})
    await imported(app, jobs, iso, sha256=sha256(iso.read_bytes()).hexdigest())
    await imported(app, jobs, iso, name="second")
    status, job = await ask(app, "GET", "/api/images/jobs/1")
    assert status == 200
    assert job["state"] == "done"
    assert job["image"] == NAME
    assert job["seconds_left"] is None
    assert job["done"] == job["total"] > iso.stat().st_size

    status, listed = await ask(app, "GET", "/api/images")
    assert [(image["name"], image["is_default"]) for image in listed["images"]] == [
        ("second", False),
        (NAME, True),
    ]
    assert listed["images"][0]["memory_needed_mib"] == 8192
    assert (await ask(app, "GET", f"/api/images/{NAME}"))[1] == listed["images"][1]

    status, chosen = await ask(app, "POST", "/api/images/second/default")
    assert status == 200
    assert chosen["is_default"] is True
    status, job = await ask(app, "POST", "/api/images/second/verify")
    assert status == 202
    await ended(jobs, job["id"])
    status, listed = await ask(app, "GET", "/api/images/jobs")
    assert [(job["kind"], job["state"]) for job in listed["jobs"]] == [
        ("verify", "done"),
        ("import", "done"),
        ("import", "done"),
    ]
    status, problem = await ask(app, "DELETE", "/api/images/second")
    assert status == 409
    assert "Set another default first" in problem["detail"]
    assert (await ask(app, "DELETE", f"/api/images/{NAME}"))[0] == 204
    assert (await ask(app, "GET", f"/api/images/{NAME}"))[0] == 404


async def test_a_tool_is_imported_and_removed(app: QuartTrio, jobs: ImageJobs, tmp_path: Path) -> None:
    """From a path, or as an upload in several chunks. Other files are rejected early."""
    kernel = (bytes(0x202) + b"HdrS").ljust(50_000)
    (tmp_path / "memtest.bin").write_bytes(kernel)
    await imported(app, jobs, tmp_path / "memtest.bin")

    async def upload(name: str, content: bytes) -> tuple[int, Any]:
        _, begun = await ask(app, "POST", "/api/images/uploads", json={"name": name, "size": len(content)})
        for at in (0, 30_000):
            headers = CHUNK | {"Upload-Offset": str(at)}
            data = content[at:][:30_000]
            found = await ask(app, "PATCH", f"/api/images/uploads/{begun['id']}", data=data, headers=headers)
        return found

    status, uploaded = await upload("uploaded.bin", kernel)
    assert status == 200
    await ended(jobs, uploaded["job_id"])
    assert (await ask(app, "GET", f"/api/images/jobs/{uploaded['job_id']}"))[1]["tool"] == "uploaded.bin"
    status, refused = await upload("page.html", b"<html>".ljust(50_000))
    assert status == 409
    assert "is not an ISO image" in refused["detail"]

    listed = (await ask(app, "GET", "/api/images"))[1]
    assert [(tool["name"], tool["kind"], tool["size"]) for tool in listed["tools"]] == [
        ("memtest.bin", "program", 50_000),
        ("uploaded.bin", "program", 50_000),
    ]
    assert listed["problems"] == []
    assert (await ask(app, "DELETE", "/api/images/tools/memtest.bin"))[0] == 204
    assert (await ask(app, "DELETE", "/api/images/tools/memtest.bin"))[0] == 404


@pytest.mark.parametrize(
    ("body", "field"),
    [
        ({}, "path"),
        ({"path": "relative.iso"}, "path"),
        ({"path": "/x.iso", "sha256": "abc"}, "sha256"),
        ({"path": "/x.iso", "name": "../x"}, "name"),
        ({"path": "/x.iso", "name": "uploads"}, "name"),
        ({"path": 7}, "path"),
        ({"path": "/x.iso", "colour": "red"}, "colour"),
    ],
)
async def test_errors_name_the_field(app: QuartTrio, body: dict[str, object], field: str) -> None:
    """With status 422, before a job starts."""
    status, problem = await ask(app, "POST", "/api/images", json=body)
    assert status == 422
    assert problem["field"] == field
    assert (await ask(app, "GET", "/api/images/jobs"))[1] == {"jobs": []}


async def test_a_job_is_cancelled(app: QuartTrio, jobs: ImageJobs, iso: Path) -> None:
    """The response comes after its end. A second cancel is an error."""
    status, job = await ask(app, "POST", "/api/images", json={"path": str(iso)})
    assert status == 202
    status, job = await ask(app, "POST", f"/api/images/jobs/{job['id']}/cancel")
    assert (status, job["state"] in ("cancelled", "done")) in ((200, True), (409, False))
    assert (await ask(app, "POST", "/api/images/jobs/1/cancel"))[0] == 409
    assert (await ask(app, "POST", "/api/images/jobs/9/cancel"))[0] == 404


async def test_only_a_finished_job_is_dismissed(app, jobs, iso):
    job = jobs.start_import(iso, by="anna")
    with pytest.raises(Conflict, match="Cancel it first"):
        jobs.dismiss(job)
    await job.over.wait()
    assert (await ask(app, "DELETE", f"/api/images/jobs/{job.id}"))[0] == 204
    assert (await ask(app, "GET", "/api/images/jobs"))[1] == {"jobs": []}


@pytest.mark.parametrize(
    ("body", "field"),
    [
        ({"name": "a.iso"}, "size"),
        ({"name": "a.iso", "size": "10"}, "size"),
        ({"name": "a.iso", "size": True}, "size"),
        ({"name": "a.iso", "size": 0}, "size"),
        ({"name": "a.iso", "size": 1 << 40}, "size"),
        ({"size": 10}, "name"),
        ({"name": "a.iso", "size": 10, "sha256": "z" * 64}, "sha256"),
        ({"name": "a.iso", "size": 10, "image_name": "a b"}, "image_name"),
    ],
)
async def test_an_upload_that_cannot_start(app: QuartTrio, body: dict[str, object], field: str) -> None:
    """422 with the field."""
    status, problem = await ask(app, "POST", "/api/images/uploads", json=body)
    assert status == 422
    assert problem["field"] == field


async def test_an_upload_over_a_real_connection(app: QuartTrio, jobs: ImageJobs, iso: Path) -> None:
    """It is interrupted, resumed at the reported offset, and becomes an image."""
    content = iso.read_bytes()
    async with trio.open_nursery() as nursery:
        sock = server.listen("127.0.0.1:0")
        ((host, port),) = await nursery.start(server.serve, app, [sock])
        async with httpx.AsyncClient(base_url=f"http://{host}:{port}", timeout=TIMEOUT) as client:
            digest = sha256(content).hexdigest()
            about = {"name": "a.iso", "size": len(content), "sha256": digest}
            begun = await client.post("/api/images/uploads", json=about)
            assert begun.status_code == 201
            assert begun.json()["offset"] == 0
            where = begun.headers["Location"]
            chunk = begun.json()["largest_chunk"]
            assert chunk == LARGEST_CHUNK

            async def send(offset: int, data: bytes) -> httpx.Response:
                return await client.patch(where, content=data, headers=CHUNK | {"Upload-Offset": str(offset)})

            first = await send(0, content[:chunk])
            assert first.status_code == 200
            assert first.json()["offset"] == chunk
            again = await send(0, content[:chunk])
            assert again.status_code == 409
            assert again.json()["offset"] == chunk
            # On a connection of its own, which the server closes behind a body that it did not read.
            headers = CHUNK | {"Upload-Offset": str(chunk)}
            data = content[chunk : 2 * chunk + 1]
            too_large = await trio.to_thread.run_sync(
                lambda: httpx.patch(f"http://{host}:{port}{where}", content=data, headers=headers)
            )
            assert too_large.status_code == 413
            assert (await client.get(where)).json()["offset"] == chunk
            answer: dict[str, Any] = {}
            for start in range(chunk, len(content), chunk):
                answer = (await send(start, content[start : start + chunk])).json()
            assert answer["complete"] is True
            assert answer["offset"] == len(content)
            await ended(jobs, answer["job_id"])
            assert (await client.get(where)).status_code == 404
            image = (await client.get(f"/api/images/{NAME}")).json()
            assert image["sha256"] == digest
            assert image["size"] == len(content)
        nursery.cancel_scope.cancel()


@pytest.mark.parametrize("offset", [None, "", "-1", "x", "1" * 30, "\u0661"])
async def test_a_chunk_needs_an_offset(app: QuartTrio, offset: str | None) -> None:
    """In plain digits."""
    _, upload = await ask(app, "POST", "/api/images/uploads", json={"name": "a.iso", "size": 10})
    headers = CHUNK | ({"Upload-Offset": offset} if offset is not None else {})
    status, _ = await ask(app, "PATCH", f"/api/images/uploads/{upload['id']}", headers=headers, data=b"x")
    assert status == 422


async def test_a_chunk_needs_its_media_type(app: QuartTrio) -> None:
    """One that forms of other websites cannot send."""
    _, upload = await ask(app, "POST", "/api/images/uploads", json={"name": "a.iso", "size": 10})
    for kind in ("text/plain", "application/json", "multipart/form-data"):
        headers = {"Content-Type": kind, "Upload-Offset": "0"}
        where = f"/api/images/uploads/{upload['id']}"
        assert (await ask(app, "PATCH", where, headers=headers, data=b"x"))[0] == 415


async def test_an_upload_is_cancelled(app: QuartTrio) -> None:
    """It is removed from the list too."""
    _, upload = await ask(app, "POST", "/api/images/uploads", json={"name": "a.iso", "size": 10})
    _, listed = await ask(app, "GET", "/api/images/uploads")
    assert [upload["id"] for upload in listed["uploads"]] == [upload["id"]]
    where = f"/api/images/uploads/{upload['id']}"
    assert (await ask(app, "DELETE", where))[0] == 204
    assert (await ask(app, "GET", where))[0] == 404
    assert (await ask(app, "DELETE", where))[0] == 404
    assert (await ask(app, "GET", "/api/images/uploads"))[1] == {"uploads": []}


async def test_an_upload_can_be_renamed(app: QuartTrio, jobs: ImageJobs, iso: Path) -> None:
    """If the name is in use. The data is not sent again."""
    await imported(app, jobs, iso)
    content = iso.read_bytes()
    _, upload = await ask(app, "POST", "/api/images/uploads", json={"name": "a.iso", "size": len(content)})
    where = f"/api/images/uploads/{upload['id']}"
    assert (await ask(app, "POST", f"{where}/import"))[0] == 409
    for start in range(0, len(content), LARGEST_CHUNK):
        headers = CHUNK | {"Upload-Offset": str(start)}
        data = content[start : start + LARGEST_CHUNK]
        status, upload = await ask(app, "PATCH", where, headers=headers, data=data)
        assert status == 200
    await ended(jobs, upload["job_id"])
    status, job = await ask(app, "POST", f"{where}/import", json={"image_name": "second"})
    assert status == 202
    await ended(jobs, job["id"])
    assert (await ask(app, "GET", "/api/images/second"))[0] == 200


async def test_images_need_a_sign_in(jobs: ImageJobs, iso: Path) -> None:
    """401 for programs, a redirect for browsers. A token is sufficient."""
    app = app_of(jobs, auth=True)
    where = "/api/images/uploads/0"
    for method, path in (
        ("GET", "/api/images"),
        ("POST", "/api/images"),
        ("PATCH", where),
        ("DELETE", where),
    ):
        assert (await ask(app, method, path))[0] == 401
    assert (await app.test_client().get("/images")).status_code == 302
    token = await http_auth.create_token(jobs.library.app_state, "laptop", by="a test")
    headers = {"Authorization": f"Bearer {token.reveal()}"}
    assert (await ask(app, "GET", "/api/images", headers=headers))[0] == 200


# --- the page ---------------------------------------------------------------------------------------


async def page(app: QuartTrio) -> str:
    response = await app.test_client().get("/images")
    assert response.status_code == 200
    return str(await response.get_data(as_text=True))


async def test_the_images_page(app: QuartTrio, jobs: ImageJobs, iso: Path) -> None:
    """Empty, with images, with an upload, and with problems."""
    assert 'id="empty"' in await page(app)
    await imported(app, jobs, iso)
    await imported(app, jobs, iso)
    await ask(app, "POST", "/api/images/uploads", json={"name": "<b>.iso", "size": 10})
    (jobs.library.directory / "lost").mkdir()
    html = await page(app)
    assert 'id="empty"' not in html
    assert f'data-image="{NAME}"' in html
    assert sha256(iso.read_bytes()).hexdigest() in html
    assert "the image proxmox-ve_9.2-1 already exists" in html
    assert "&lt;b&gt;.iso" in html
    assert "<b>.iso" not in html
    assert "is not a listed image" in html


SENDER = """
import assert from "node:assert";
import { Sender } from "./upload.js";
const size = 10;
let had = 3, drop = 1, cut = 1;
const sent = [];
globalThis.fetch = async (path, { method, headers, body }) => {
  const offset = Number(headers["Upload-Offset"]);
  sent.push([method, path, offset, await body.text()]);
  const answer = (status, json) => ({ status, ok: status < 300, json: async () => json });
  if (drop-- > 0) throw new TypeError("connection lost");
  if (offset !== had) return answer(409, { offset: had });
  had += body.size;
  if (cut-- > 0) return { status: 200, ok: true, json: async () => { throw new SyntaxError("cut off"); } };
  return answer(200, { offset: had, complete: had === size });
};
globalThis.setTimeout = (work) => queueMicrotask(work);
console.warn = () => {};
const upload = { id: "7", size, offset: 0, largest_chunk: 4 };
const sender = new Sender(upload, new Blob(["0123456789"]), () => {});
await sender.start();
const call = (offset, text) => ["PATCH", "/api/images/uploads/7", offset, text];
assert.deepEqual(sent, [call(0, "0123"), call(0, "0123"), call(3, "3456"), call(3, "3456"), call(7, "789")]);
assert.deepEqual([had, sender.sending, sender.problem], [size, false, ""]);
console.log("checked");
"""


@node.needs_node
def test_the_upload_script_resumes_at_the_offset_of_the_server(tmp_path: Path) -> None:
    """After lost connections and wrong offsets. No byte is missing."""
    node.check(tmp_path, SENDER, "images/upload.js")
