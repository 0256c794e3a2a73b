"""Downloads of ISOs, from a mirror on loopback that misbehaves on request."""

from functools import partial
from hashlib import sha256

import pytest
import trio
from attrs import define, field
from quart_trio import QuartTrio

from deploy.lab import iso_mirror
from provd.baremetal.images import fetch
from provd.baremetal.images.jobs import open_image_jobs
from provd.baremetal.images.mirror import choose, parse_sums
from provd.config.provisioning import Config, CredentialsSection, PathsSection, ProxmoxSection, ServerSection
from provd.domain.baremetal.processors import Processor
from provd.domain.errors import ClusterFailed, NotFound
from provd.domain.provisioning.products import Product
from provd.domain.text.secrets import Secret
from provd.store.change_signal import ChangeSignal
from provd.store.host_changes import AppState
from provd.web.baremetal import image_downloads
from provd.web.http import errors, request_security
from support.timeouts import TIMEOUT

FILE = "proxmox-ve_9.2-1.iso"
ISO = iso_mirror.files()[FILE]
SHA256 = sha256(ISO).hexdigest()
NAMES = """proxmox-ve_7.4-1 proxmox-ve_8.3-1 ./proxmox-ve_8.4-1 proxmox-ve_9.10-1 proxmox-ve_9.2-1
    proxmox-ve_9.2-2 proxmox-ve_9.11-1-arm64 proxmox-ve_10.0-BETA-1 proxmox-backup-server_2.4-1
    proxmox-backup-server_4.1-1 ../proxmox-ve_9.12-1 other_9.13-1"""
PUBLISHED = parse_sums("".join(f"{'A' * 64} *{name}.iso\r\n" for name in NAMES.split()), "http://127.0.0.1")


@pytest.mark.parametrize(
    ("wanted", "release"),
    [
        ({}, "9.10-1"),
        ({"cluster": "9.2.4"}, "9.2-2"),
        ({"cluster": "9.1.4"}, "9.10-1"),
        ({"cluster": "8.3.5"}, "8.4-1"),
        ({"cluster": "10.0.1"}, "9.10-1"),
        ({"cluster": "9.2.4", "release": "8"}, "8.4-1"),
        ({"release": "9.2-1"}, "9.2-1"),
    ],
)
def test_chooses_the_closest_release(wanted, release):
    assert choose(PUBLISHED, Product.PVE, **wanted).iso.release == release


def test_offers_only_what_provd_can_install():
    assert choose(PUBLISHED, Product.PBS, cluster="9.2.4").iso.name == "proxmox-backup-server_4.1-1"
    with pytest.raises(NotFound, match=r"It has 9\.10-1, 9\.2-2, 9\.2-1, 8\.4-1$"):
        choose(PUBLISHED, Product.PVE, release="9.1")
    with pytest.raises(NotFound, match="Mail Gateway"):
        choose(PUBLISHED, Product.PMG)


@define
class Mirror:
    url: str = ""
    files: dict = field(factory=lambda: dict(iso_mirror.files()))
    faults: list = field(factory=list)
    """One for each request of an ISO."""
    ranges: list = field(factory=list)
    stalled: trio.Event = field(factory=trio.Event)

    async def answer(self, stream):
        head = b""
        while not head.endswith(b"\r\n\r\n"):
            head += await stream.receive_some()
        first, *lines = head.decode().strip().split("\r\n")
        name = first.split()[1].partition("?")[0].removeprefix("/")
        fault = ""
        wanted = dict(line.split(": ") for line in lines).get("Range", "")
        if name.endswith(".iso"):
            self.ranges.append(wanted)
            fault = self.faults.pop(0) if self.faults else ""
        status, headers, body = iso_mirror.reply(self.files.get(name), "" if fault == "no range" else wanted)
        if fault == "busy":
            status = 503
            headers = {}
            body = b""
        if fault == "moved":
            status = 302
            headers = {"location": f"/{name}?again"}
            body = b""
        headers = {**headers, "content-length": len(body), "connection": "close"}
        fields = "".join(f"{key}: {value}\r\n" for key, value in headers.items())
        body = body[:5000] if fault in ("cut", "stall") else body
        await stream.send_all(f"HTTP/1.1 {status} X\r\n{fields}\r\n".encode() + body)
        if fault == "stall":
            self.stalled.set()
            await trio.sleep_forever()


@pytest.fixture
async def mirror(nursery, monkeypatch):
    monkeypatch.setattr(fetch, "PAUSES", (0, 0))
    monkeypatch.setattr(fetch, "PIECE", 1000)
    mirror = Mirror()
    [listener] = await nursery.start(partial(trio.serve_tcp, mirror.answer, 0, host="127.0.0.1"))
    mirror.url = f"http://127.0.0.1:{listener.socket.getsockname()[1]}"
    return mirror


@pytest.fixture
def config(mirror, tmp_path):
    return Config(
        server=ServerSection(public_url="http://localhost"),
        credentials=CredentialsSection(root_password_hash=Secret("x")),
        proxmox=ProxmoxSection(iso_mirror=mirror.url),
        paths=PathsSection(state_dir=tmp_path),
    )


@define
class Api:
    config: Config
    jobs: object
    release: str | None = None
    processors: dict[str, Processor] = field(factory=lambda: {"pve1": Processor.AMD64})

    async def survey(self):
        if self.release is None:
            raise ClusterFailed("there is no cluster")
        return self

    async def ask(self, method, path, **more):
        app = QuartTrio("test", static_folder=None)
        errors.install(app)
        security = request_security.SecurityConfig(public_url="http://localhost", auth=False)
        request_security.install(app, security, self.jobs.library.app_state)
        app.register_blueprint(image_downloads.blueprint(self.config, self.jobs, self.survey))
        return await (await app.test_client().open(path, method=method, **more)).get_json()

    async def start(self, **body):
        return await self.ask("POST", "/api/images/downloads", json=body)

    async def download(self, **body):
        return await ended(self.jobs.get((await self.start(**body))["id"]))

    @property
    def kept(self):
        return [file.stat().st_size for file in self.config.paths.images_dir.glob(".fetched/*/*")]


async def ended(job):
    with trio.fail_after(TIMEOUT):
        await job.over.wait()
    return job


async def stalled(api):
    """A download that has saved 5000 bytes."""
    job = api.jobs.get((await api.start())["id"])
    with trio.fail_after(TIMEOUT):
        while job.progress.done < 5000:
            await trio.sleep(0.01)
    assert job.progress.total == len(ISO)
    return job


@pytest.fixture
async def api(config, store):
    async with open_image_jobs(config, AppState(store, ChangeSignal())) as jobs:
        yield Api(config, jobs)


async def test_downloads_the_release_of_the_cluster_once(api, mirror):
    api.release = "9.1.4"
    for _ in range(2):
        assert (await api.download()).image == "proxmox-ve_9.1-1"
    assert len(mirror.ranges) == 1
    assert api.kept == []
    listed = (await api.ask("GET", "/api/images/mirror/isos"))["isos"]
    assert [(iso["release"], iso["recommended"], iso["image"]) for iso in listed] == [
        ("9.2-1", None, None),
        ("9.2-1", None, None),
        ("9.1-1", "matches the cluster's 9.1.4", "proxmox-ve_9.1-1"),
    ]
    api.release = None
    await api.download(default=True)
    assert api.jobs.library.default().name == FILE[:-4]
    assert api.jobs.library.default().sha256 == SHA256


async def recommended(api: Api) -> list[tuple[str, str]]:
    listed = (await api.ask("GET", "/api/images/mirror/isos"))["isos"]
    return [(iso["processor"], iso["recommended"]) for iso in listed if iso["recommended"]]


async def test_downloads_the_iso_for_the_processor_of_the_cluster(api: Api, mirror: Mirror) -> None:
    api.release = "9.2.4"
    api.processors = {"pve1": Processor.ARM64}
    assert await recommended(api) == [("arm64", "matches the cluster's 9.2.4")]
    assert (await api.download()).image == "proxmox-ve_9.2-1-arm64"
    assert (await api.download(release="9.2")).image == "proxmox-ve_9.2-1-arm64"
    assert (await api.download(processor="amd64")).image == "proxmox-ve_9.2-1"
    mirror.files["SHA256SUMS"] = f"{SHA256}  {FILE}".encode()
    assert await recommended(api) == []
    assert "no ISO of Proxmox VE for arm64" in str(await api.start())


@pytest.mark.parametrize(
    ("processors", "doubt"),
    [([], "its processor is unknown"), (list(Processor), "it runs on amd64 and arm64")],
)
async def test_no_iso_matches_an_unknown_or_mixed_cluster(
    api: Api, processors: list[Processor], doubt: str
) -> None:
    api.release = "9.2.4"
    api.processors = {f"pve-{processor}": processor for processor in processors}
    assert await recommended(api) == [("amd64", f"for amd64; the cluster has 9.2.4, but {doubt}")]


@pytest.mark.parametrize(
    ("faults", "starts"),
    [
        (["cut"] * 4, [0, 5000, 10000, 15000, 20000]),
        (["cut", "busy", "moved"], [0, 5000, 5000, 5000]),
        (["cut", "no range"], [0, 5000]),
    ],
)
async def test_continues_after_a_lost_connection(api, mirror, faults, starts):
    mirror.faults = list(faults)
    assert (await api.download()).image == FILE[:-4]
    assert mirror.ranges == [f"bytes={start}-" if start else "" for start in starts]


async def test_gives_up_without_progress_and_continues_from_another_url(api, mirror):
    mirror.faults = ["cut", "busy", "busy"]
    job = await api.download(url=f"{mirror.url}/{FILE}?token=secret", sha256=SHA256)
    assert job.state == "failed"
    assert api.kept == [5000]
    assert "503" in job.detail
    assert "secret" not in job.detail + job.subject
    assert (await api.download()).state == "done"
    assert mirror.ranges[-1] == "bytes=5000-"


async def test_continues_after_a_restart_but_not_after_a_cancellation(config, store, mirror):
    mirror.faults = ["stall", "stall"]
    app_state = AppState(store, ChangeSignal())
    async with open_image_jobs(config, app_state) as jobs:
        job = await stalled(Api(config, jobs))
        assert (await Api(config, jobs).start())["id"] == job.id
    mirror.stalled = trio.Event()
    async with open_image_jobs(config, app_state) as jobs:
        with trio.fail_after(TIMEOUT):
            await mirror.stalled.wait()
        assert mirror.ranges == ["", "bytes=5000-"]
        await jobs.cancel(jobs.get(1), "anna")
    async with open_image_jobs(config, app_state) as jobs:
        assert jobs.everything() == ()


@pytest.mark.parametrize("size", [5000, len(ISO), len(ISO) + 1])
async def test_a_damaged_part_is_downloaded_again(api, mirror, size):
    file = api.config.paths.images_dir / ".fetched" / SHA256 / "data"
    file.parent.mkdir(parents=True)
    file.write_bytes(b"x" * size)
    assert (await api.download()).state == "done"
    assert mirror.ranges == [f"bytes={size}-", ""]


@pytest.mark.parametrize(
    ("content", "faults", "words"),
    [
        (ISO[:-1] + b"x", [], f"but {SHA256} was expected"),
        (None, [], "404"),
        (ISO, ["moved"] * 9, "redirects"),
    ],
    ids=["changed", "missing", "loop"],
)
async def test_a_wrong_file_is_not_imported(api, mirror, content, faults, words):
    mirror.files[FILE] = content
    mirror.faults = list(faults)
    job = await api.download()
    assert job.state == "failed", job.detail
    assert words in job.detail, job.detail
    assert api.jobs.library.everything() == []
    assert sum(api.kept) == 0


@pytest.mark.parametrize(
    "sums",
    [None, b"<html>Sign in to use this network</html>", b"x" * (1 << 20) + b"x"],
    ids=["missing", "portal", "large"],
)
async def test_a_wrong_mirror_is_explained(api, mirror, sums):
    mirror.files["SHA256SUMS"] = sums
    problem = await api.start()
    assert problem["status"] == 502
    assert "proxmox.iso_mirror" in problem["detail"]


@pytest.mark.parametrize(
    ("body", "wrong"),
    [
        ({"url": "http://127.0.0.1/a.iso"}, "sha256"),
        ({"url": "file:///a.iso", "sha256": SHA256}, "url"),
        ({"url": "http://anna:secret@127.0.0.1/a.iso", "sha256": SHA256}, "url"),
        ({"url": "http://127.0.0.1:99999/a.iso", "sha256": SHA256}, "url"),
        ({"url": "http://127.0.0.1/a.iso", "sha256": SHA256, "release": "9"}, "release"),
        ({"sha256": SHA256}, "sha256"),
        ({"release": "latest"}, "release"),
    ],
)
async def test_a_wrong_request_starts_nothing(api, body, wrong):
    problem = await api.start(**body)
    assert problem["status"] == 422
    assert problem["field"] == wrong
    assert api.jobs.everything() == ()
    assert "secret" not in str(problem)
