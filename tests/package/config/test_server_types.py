"""server-types.yaml: accepted and rejected values, and reloading after changes."""

import os
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path

import attrs
import pytest
import trio

from provd.config.server_types import ServerType, ServerTypes, load_server_types
from provd.domain.errors import ConfigError
from provd.domain.lifecycle import State
from support.timeouts import TIMEOUT

EXAMPLE = Path(__file__).parents[3] / "deploy" / "examples" / "server-types.yaml"


def types_file(*keys: str) -> str:
    template = "{{display_name: Type {0}, boot_disk: /dev/sda, hostname_prefix: {0}-}}"
    return "server_types:\n" + "".join(f"  {key}: {template.format(key)}\n" for key in keys)


@pytest.fixture
def file(tmp_path: Path) -> Path:
    """A file with one type, `small`, in its own directory."""
    (tmp_path / "etc").mkdir()
    path = tmp_path / "etc" / "server-types.yaml"
    path.write_text(types_file("small"))
    return path


def problems(path: Path, content: str) -> list[str]:
    path.write_text(content)
    with pytest.raises(ConfigError) as caught:
        load_server_types(path)
    return str(caught.value).replace(f"{path}", path.name).splitlines()


def test_the_example_is_loadable_and_shows_every_key() -> None:
    """The example has every key of a server type."""
    types = load_server_types(EXAMPLE)
    assert list(types) == ["compute", "gpu"]
    assert types["compute"].management_nic is None
    gpu = types["gpu"]
    assert gpu.key == "gpu"
    assert gpu.gpu is True
    assert gpu.disks == ("/dev/sda", "/dev/sdb")
    assert gpu.deadlines == {State.PXE_READY: 2700, State.INSTALLING: 5400}
    for key in attrs.fields(ServerType):
        assert key.name == "key" or f"\n    {key.name}:" in EXAMPLE.read_text().replace("# ", "")


def test_a_minimal_type(file: Path) -> None:
    """A type needs a name, a disk and a prefix. provisioning.yaml has the defaults."""
    assert load_server_types(file)["small"] == ServerType(
        key="small", display_name="Type small", boot_disk="/dev/sda", hostname_prefix="small-"
    )


@pytest.mark.parametrize(
    ("key", "value", "said"),
    [
        ("boot_disk", "sda", "boot_disk: 'sda' is not a disk"),
        ("management_nic", "'e p'", "management_nic: 'e p' is not a NIC"),
        ("gpu", "1", "gpu: must be true or false"),
        ("hostname_prefix", "-x", "hostname_prefix: '-x' cannot begin a host name"),
        ("hostname_prefix", "''", "hostname_prefix: is missing"),
        ("hostname_prefix", "'7'", "hostname_prefix: '7' cannot begin a host name"),
        ("key", "other", "key: is not a key that provd knows"),
        ("bootdisk", "/dev/sda", "bootdisk: is not a key that provd knows; did you mean boot_disk?"),
        ("disks", "[/dev/sdb, sdc]", "disks[1]: 'sdc' is not a disk"),
        ("disks", "[/dev/sdb]", "disks: must include the boot disk /dev/sda"),
        ("deadlines", "{ready: 1h}", "deadlines.ready: is not a state with a deadline"),
        ("deadlines", "{joining: soon}", "deadlines.joining: must be a duration"),
        ("installer_arguments", "[a b]", "installer_arguments[0]: "),
        ("installer_arguments", "[initrd=a]", "installer_arguments: must not have initrd="),
        ("keyboard", "[no]", "keyboard: must be text"),
    ],
)
def test_errors_have_line_type_and_key(file: Path, key: str, value: str, said: str) -> None:
    """And the file and the reason."""
    given = {"display_name": "A", "boot_disk": "/dev/sda", "hostname_prefix": "a", key: value}
    lines = ["server_types:", "  a:", *(f"    {name}: {value}" for name, value in given.items())]
    (problem,) = problems(file, "\n".join(lines))
    assert problem.startswith(
        f"server-types.yaml:{lines.index(f'    {key}: {value}') + 1}: server_types.a.{said}"
    )


@pytest.mark.parametrize(
    ("content", "said"),
    [
        ("types: {}\n", "server-types.yaml:1: server_types: is missing"),
        ("\nserver_types: [a]\n", "server-types.yaml:2: server_types: must be a mapping"),
        ("server_types:\n  a:\n", "server-types.yaml:2: server_types.a: must be a mapping of keys"),
        (types_file("a") + types_file("b"), "server-types.yaml:3: server_types: is given twice"),
        (types_file("a", "a"), "server-types.yaml:3: server_types.a: is given twice (first on line 2)"),
        (types_file("a") + "more: 1\n", "server-types.yaml:3: more: is not a key that provd knows"),
        (
            types_file("a").replace("a:", "'a b':"),
            "server-types.yaml:2: server_types.a b: 'a b' is not a key",
        ),
    ],
)
def test_rejects_other_structures(file: Path, content: str, said: str) -> None:
    """The file must be a mapping of types. The error has the line."""
    assert problems(file, content)[0].startswith(said)


def test_rejects_a_raid_level_of_another_file_system(file: Path) -> None:
    """If the type itself sets the file system."""
    content = types_file("a").replace("}", ", filesystem: btrfs, raid: raidz-1}")
    assert problems(file, content) == [
        "server-types.yaml:2: server_types.a.raid: is not a RAID level of btrfs"
    ]


def test_an_invalid_change_keeps_the_old_types(file: Path) -> None:
    """`reload` returns whether the file is valid."""
    server_types = ServerTypes(file)
    file.write_text("server_types: {small: {")
    assert server_types.reload() is False
    assert list(server_types.current) == ["small"]
    assert f"{file}:1:" in str(server_types.problem)
    file.unlink()
    assert server_types.reload() is False
    assert "cannot be read" in str(server_types.problem)
    file.write_text(types_file("big"))
    assert server_types.reload() is True
    assert list(server_types.current) == ["big"]
    assert server_types.problem is None


def test_the_first_load_needs_a_valid_file(file: Path) -> None:
    """There are no previous types to keep."""
    file.write_text("server_types: [")
    with pytest.raises(ConfigError):
        ServerTypes(file)


# --- the watch ---


class Watched:
    """Watched server types, and a way to wait for a change."""

    def __init__(self, path: Path) -> None:
        self.server_types = ServerTypes(path)
        self.told = trio.Event()

    async def on_change(self) -> None:
        self.told.set()
        self.told = trio.Event()

    async def until(self, fits: Callable[[ServerTypes], bool]) -> None:
        with trio.fail_after(TIMEOUT):
            while not fits(self.server_types):
                await self.told.wait()


@asynccontextmanager
async def watching(path: Path) -> AsyncIterator[Watched]:
    watched = Watched(path)
    async with trio.open_nursery() as nursery:
        await nursery.start(watched.server_types.watch, watched.on_change)
        yield watched
        nursery.cancel_scope.cancel()


def has(*keys: str) -> Callable[[ServerTypes], bool]:
    return lambda book: list(book.current) == list(keys) and book.problem is None


def replace(file: Path, content: str) -> None:
    beside = file.with_suffix(".new")
    beside.write_text(content)
    os.replace(beside, file)


def write_in_place(file: Path, content: str) -> None:
    with file.open("w") as out:
        for line in content.splitlines(keepends=True):
            out.write(line)
            out.flush()


def remove(file: Path) -> None:
    file.unlink()


def delete_and_recreate(file: Path, content: str) -> None:
    file.unlink()
    file.write_text(content)


@pytest.mark.parametrize("edit", [replace, write_in_place, delete_and_recreate])
async def test_notices_changes_by_any_editor(file: Path, edit: Callable[[Path, str], None]) -> None:
    """Editors write in place, replace the file, or delete and recreate it."""
    async with watching(file) as watched:
        edit(file, types_file("small", "big"))
        await watched.until(has("small", "big"))
        edit(file, types_file("other"))
        await watched.until(has("other"))


async def test_reports_invalid_and_missing_files(file: Path) -> None:
    """The old types are kept until the file is valid again."""
    async with watching(file) as watched:
        replace(file, "server_types: 5\n")
        await watched.until(lambda book: "must be a mapping" in (book.problem or ""))
        assert list(watched.server_types.current) == ["small"]
        remove(file)
        await watched.until(lambda book: "No such file" in (book.problem or ""))
        assert list(watched.server_types.current) == ["small"]
        replace(file, types_file("small"))
        await watched.until(has("small"))


async def test_the_watch_reports_a_manual_reload(file: Path) -> None:
    """Such as on SIGHUP."""
    async with watching(file) as watched:
        replace(file, types_file("big"))
        told = watched.told
        watched.server_types.reload()
        with trio.fail_after(TIMEOUT):
            await told.wait()
        assert has("big")(watched.server_types)


async def test_notices_changes_before_the_watch_starts(file: Path) -> None:
    """Between the first load and the start of the watch."""
    watched = Watched(file)
    replace(file, types_file("big"))
    async with trio.open_nursery() as nursery:
        await nursery.start(watched.server_types.watch, watched.on_change)
        await watched.until(has("big"))
        nursery.cancel_scope.cancel()


async def test_watches_the_target_of_a_link(file: Path, tmp_path: Path) -> None:
    """If the configuration is a link into another directory."""
    link = tmp_path / "link.yaml"
    link.symlink_to(file)
    async with watching(link) as watched:
        for key in ("big", "bigger"):
            replace(file, types_file(key))
            await watched.until(has(key))
