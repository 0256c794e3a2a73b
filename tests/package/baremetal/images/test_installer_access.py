"""An installer URL works for one operation only, while its host may boot the installer."""

from collections import Counter
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import trio
from attrs import define, field, frozen
from httpx import AsyncClient, AsyncHTTPTransport, RemoteProtocolError
from hypothesis import given
from hypothesis import strategies as st

from provd.baremetal.images.downloads import Downloads
from provd.baremetal.images.installer_access import InstallerAccess, Served
from provd.baremetal.images.installer_mode import MODE_FILE_SIZE
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.baremetal.stuck_live_systems import StuckLiveSystems
from provd.config.provisioning import Config, load_config
from provd.domain.errors import BadImage, Invalid, Reason
from provd.domain.hosts import Host, HostOptions, Mac
from provd.domain.lifecycle import BOOTS, Boots, State
from provd.domain.operations import Kind, Operation, Outcome
from provd.domain.text.secrets import Secret
from provd.store import hosts, images, operations
from provd.store.change_signal import ChangeSignal
from provd.store.database import Db, Store, now, open_store, transaction
from provd.store.host_changes import AppState
from provd.store.images import Image, NewImage
from provd.system.keys import Seal
from provd.web.http import image_server
from provd.web.http.server import listen
from support.tiers import needs
from support.timeouts import TIMEOUT

EXAMPLES = Path(__file__).parents[4] / "deploy" / "examples"
EXAMPLE = load_config(EXAMPLES / "provisioning.yaml", {})
SEAL = Seal(bytes(range(32)))
NOW = datetime(2026, 11, 22, 12, 0, 0, tzinfo=UTC)
NAMES = ["vmlinuz", "initrd.img", "proxmox.iso", "installer.img"]


def mode_file(image: Image, token: Secret) -> bytes:
    return mode_file_of(image.name, token)


def mode_file_of(name: str, token: Secret) -> bytes:
    return f"# {name} {token.reveal()}".encode().ljust(MODE_FILE_SIZE)


@define
class World:
    config: Config
    store: Store
    installer_access: InstallerAccess

    @property
    def db(self) -> Db:
        return self.store.read(lambda db: db)

    def image(self, name: str, release: str = "9.2-1") -> int:
        """An imported image."""
        directory = self.config.paths.images_dir / name
        directory.mkdir(parents=True)
        for file in NAMES[:3]:
            (directory / file).write_bytes(f"{name} {file} ".encode().ljust(10_000, b"."))
        return images.add(
            self.db,
            NewImage(
                name=name,
                product="pve",
                release=release,
                sha256="0" * 64,
                size=10_000,
                mode_offset=4096,
                prepared_sha256="1" * 64,
            ),
            NOW,
        ).id

    def armed(
        self, number: int, image_id: int | None, state: State = State.PXE_BOOTED
    ) -> tuple[Host, Operation]:
        host = hosts.register(
            self.db, f"nuc{number}", Mac(f"02:00:00:00:00:{number:02x}"), "nuc", HostOptions(), NOW
        )
        hosts.set_state(self.db, host.id, state, now())
        if BOOTS[state] is Boots.INSTALLER:
            hosts.arm(self.db, host.id, now() + timedelta(hours=1))
        operation = operations.open_(self.db, host, Kind.REBUILD, "a test", NOW)
        if image_id is not None:
            operations.set_image(self.db, operation.id, image_id)
        return host, operation

    def token(self, operation: Operation) -> str:
        base, _, token = self.installer_access.base_url(operation).rpartition("/")
        assert base == self.config.server.image_url
        return token

    def answer_token(self, operation: Operation) -> Secret:
        return Secret(f"provd:{self.token(operation).rpartition('-')[0]}")

    def find(self, operation: Operation, name: str = "proxmox.iso") -> Served | None:
        return self.installer_access.find(self.token(operation), name)


def access_of(config, store, *, seal=SEAL, mode_file=mode_file) -> InstallerAccess:
    stuck = StuckLiveSystems(store, LoaderRecords(store))
    return InstallerAccess(config, AppState(store, ChangeSignal()), seal, mode_file, stuck)


@pytest.fixture
def house(tmp_path: Path) -> Iterator[World]:
    (tmp_path / "provisioning.yaml").write_text((EXAMPLES / "provisioning.yaml").read_text())
    config = load_config(tmp_path / "provisioning.yaml", {"STATE_DIRECTORY": str(tmp_path / "state")})
    with open_store(tmp_path / "provd.db") as store:
        yield World(config, store, access_of(config, store))


def first_bytes(served: Served | None) -> bytes:
    assert served is not None
    part = served.file.parts[0]
    return part if isinstance(part, bytes) else part.path.read_bytes()


@pytest.mark.parametrize("name", ["initrd.img", "installer.img"])
def test_raises_the_dhcp_timeout_without_a_live_system(house: World, name: str) -> None:
    _, operation = house.armed(1, house.image("pve-9"))
    assert b"timeout 120;" in house.find(operation, name).file.parts[-1]


def test_serves_the_four_files_of_the_image(house: World) -> None:
    """They belong to the host and operation, and the mode file has the operation's token."""
    house.image("pve-8")
    host, operation = house.armed(1, house.image("pve-9"))
    for name in NAMES:
        served = house.find(operation, name)
        assert served is not None
        assert served.name == name
        assert served.host_id == host.id
        assert served.operation_id == operation.id
        assert first_bytes(served).startswith(b"pve-9")
        made = any(part == mode_file_of("pve-9", house.answer_token(operation)) for part in served.file.parts)
        assert made == (name in ("proxmox.iso", "installer.img"))
    assert house.find(operation, "pve-8") is None
    assert house.find(operation, "../pve-8/vmlinuz") is None


def test_each_operation_has_its_own_stable_url(house: World) -> None:
    """The URL does not change between requests. It depends on the sealing key."""
    image = house.image("pve-9")
    _, one = house.armed(1, image)
    _, two = house.armed(2, image)
    assert house.token(one) == house.token(one)
    assert house.token(one).partition("-")[2] != house.token(two).partition("-")[2]
    other = access_of(house.config, house.store, seal=Seal(bytes(32)))
    assert other.base_url(one) != house.installer_access.base_url(one)
    assert other.find(house.token(one), "vmlinuz") is None


def test_the_token_in_the_iso_proves_the_download(house: World) -> None:
    """Other tokens and headers are rejected."""
    image = house.image("pve-9")
    _, one = house.armed(1, image)
    _, two = house.armed(2, image)
    header = f"Bearer {house.answer_token(one).reveal()}"
    assert house.installer_access.has_iso_token(one, header)
    for other in (None, "", header[:-1], header.lower().upper(), "Bearer provd:"):
        assert not house.installer_access.has_iso_token(one, other)
    assert not house.installer_access.has_iso_token(two, header)


def test_installers_before_9_2_need_no_token(house: World) -> None:
    """PVE 9.1 cannot send a token. Installers from another web server have none either."""
    _, old = house.armed(1, house.image("pve-9.1", "9.1-2"))
    _, elsewhere = house.armed(2, None)
    assert house.installer_access.has_iso_token(old, None)
    assert house.installer_access.has_iso_token(elsewhere, None)


@pytest.mark.parametrize("state", State)
def test_serves_files_only_in_states_that_boot_the_installer(house: World, state: State) -> None:
    """Uses the same table as the boot script: no files from `installing` on."""
    _, operation = house.armed(1, house.image("pve-9"), state)
    assert (house.find(operation) is not None) == (BOOTS[state] is Boots.INSTALLER)


@pytest.mark.parametrize("outcome", Outcome)
def test_serves_nothing_for_a_finished_operation(house: World, outcome: Outcome) -> None:
    """Whatever its outcome, and even if the host's next operation is waiting."""
    image = house.image("pve-9")
    host, operation = house.armed(1, image)
    operations.close(house.db, operation.id, outcome, Reason(), NOW)
    assert house.find(operation) is None
    following = operations.open_(house.db, host, Kind.REBUILD, "a test", NOW)
    operations.set_image(house.db, following.id, image)
    assert house.find(operation) is None
    assert house.find(following) is not None


def test_a_removed_host_or_image_is_not_an_error(house: World) -> None:
    """The URL returns nothing after the host, the image or its selection was removed."""
    image = house.image("pve-9")
    _, chose_nothing = house.armed(1, None)
    host, hostless = house.armed(2, image)
    with transaction(house.db):
        house.db.execute("DELETE FROM hosts WHERE id = ?", (host.id,))
    _, imageless = house.armed(3, image + 1)
    for operation in (chose_nothing, hostless, imageless):
        assert house.find(operation) is None


def test_reports_a_damaged_image_only_for_a_valid_url(house: World) -> None:
    """Missing files and an invalid answer URL raise `BadImage`. An invalid token gets None."""
    _, operation = house.armed(1, house.image("pve-9"))
    (house.config.paths.images_dir / "pve-9" / "initrd.img").unlink()
    with pytest.raises(BadImage, match=r"cannot read .*initrd\.img"):
        house.find(operation)
    assert house.installer_access.find(house.token(operation)[:-1] + "x", "vmlinuz") is None

    def unfit(image: Image, operation: Operation) -> bytes:
        raise Invalid("the address is too long")

    _, operation = house.armed(2, house.image("pve-8"))
    installer_access = access_of(house.config, house.store, mode_file=unfit)
    with pytest.raises(BadImage, match=r"pve-8.* the address is too long"):
        installer_access.find(house.token(operation), "vmlinuz")


def test_a_changed_file_has_a_new_etag(house: World) -> None:
    """Nothing is cached between requests."""
    _, operation = house.armed(1, house.image("pve-9"))
    before = house.find(operation)
    assert before == house.find(operation)
    (house.config.paths.images_dir / "pve-9" / "proxmox.iso").write_bytes(bytes(9_000))
    after = house.find(operation)
    assert before is not None
    assert after is not None
    assert after.file.size == 9_000
    assert after.file.etag != before.file.etag


@frozen
class NoStore:
    """A database that must not be queried."""

    written = ChangeSignal()

    def read(self, query: object) -> object:
        raise AssertionError("a guess reached the database")


@given(
    st.text(max_size=60)
    | st.tuples(st.integers(0, 10**20), st.text("0123456789abcdef", max_size=40)).map(
        lambda guess: f"{guess[0]}-{guess[1]}"
    )
)
def test_invalid_tokens_do_not_query_the_database(token: str) -> None:
    """Any token that this daemon did not create returns None."""
    app_state = AppState(NoStore(), ChangeSignal())  # type: ignore[arg-type]
    assert access_of(EXAMPLE, app_state.store).find(token, "vmlinuz") is None


# --- through an HTTP cache ---


@asynccontextmanager
async def nginx(directory: Path, provd: tuple[str, int]) -> AsyncIterator[AsyncClient]:
    """nginx with the documented configuration in front of provd, and a client that is connected to it."""
    config = (EXAMPLES / "image-cache.conf").read_text()
    for documented, here in {
        "/var/cache/nginx/provd": f"{directory}/cache",
        "listen 8082": f"listen unix:{directory}/socket",
        "192.168.1.100:8081": "{}:{}".format(*provd),
        "slice 8m;": "slice 1k;",
    }.items():
        assert documented in config
        config = config.replace(documented, here)
    temporary = "".join(
        f"{name}_temp_path {directory}/{name};"
        for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    )
    (directory / "nginx.conf").write_text(
        f"user root; daemon off; pid {directory}/pid; events {{}}"
        f" http {{ access_log off; {temporary}\n{config} }}"
    )
    command = ["nginx", "-p", str(directory), "-e", "stderr", "-c", "nginx.conf"]
    async with trio.open_nursery() as nursery:
        process = await nursery.start(trio.run_process, command)
        with trio.fail_after(TIMEOUT):
            while not (directory / "pid").exists():  # written after the socket was opened
                await trio.sleep(0.01)
        transport = AsyncHTTPTransport(uds=f"{directory}/socket")
        async with AsyncClient(transport=transport, base_url="http://cache", timeout=TIMEOUT) as client:
            yield client
        process.terminate()


@frozen
class Requests:
    """provd's files, and which of them were requested with which token."""

    installer_access: InstallerAccess
    seen: list[tuple[str, str]] = field(factory=list)

    def find(self, token: str, name: str) -> Served | None:
        self.seen.append((token, name))
        return self.installer_access.find(token, name)


@needs("nginx")
async def test_a_cache_serves_the_iso_to_the_second_machine(house: World, tmp_path: Path) -> None:
    """Only the part with the secret of the rebuild comes from provd, and needs a valid token."""
    image = house.image("pve-9")
    requests = Requests(house.installer_access)
    async with trio.open_nursery() as nursery:
        (address,) = await nursery.start(
            image_server.serve, requests, Downloads(lambda _: None), [listen("127.0.0.1:0")]
        )
        async with nginx(tmp_path, address) as client:
            for number, expected in ((1, {"vmlinuz": 10, "proxmox.iso": 10}), (2, {"proxmox.iso": 2})):
                _, operation = house.armed(number, image)
                token = house.token(operation)
                for name in NAMES:
                    served = house.find(operation, name)
                    assert served is not None
                    response = await client.get(f"/{token}/{name}")
                    assert response.status_code == 200
                    assert response.content == content_of(served)
                slices = Counter(name for by, name in requests.seen if by == token)
                assert {name: slices[name] for name in ("vmlinuz", "proxmox.iso") if slices[name]} == expected
            with pytest.raises(RemoteProtocolError, match="received 4096 bytes, expected 10000"):
                await client.get(f"/9-{token.partition('-')[2]}/proxmox.iso")
        nursery.cancel_scope.cancel()


def content_of(served: Served) -> bytes:
    return b"".join(
        part if isinstance(part, bytes) else part.path.read_bytes()[part.offset :][: part.length]
        for part in served.file.parts
    )
