"""Settings in the database, beneath the files."""

import subprocess
from ipaddress import IPv4Interface

import pytest
from attrs import evolve

from package.web.commands import open_commands
from provd.admin.settings import layers
from provd.admin.settings.layers import load_settings
from provd.baremetal.pxe import interfaces
from provd.cli.admin.settings import confirm_network
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.names import parse_disk
from provd.domain.disks.resolution import UnclearDisk, resolve
from provd.domain.errors import ConfigError, Invalid
from provd.domain.provisioning.install_plan import parse_root_password_hash
from provd.domain.text.secrets import Secret
from provd.store.admin import settings
from provd.system.password_hash import hash_password


async def test_network_boot_is_off_until_it_is_confirmed(started):
    async with started() as parts:
        assert parts.config.server.public_url == "http://192.0.2.5:8080"
        assert not parts.config.pxe.enabled
        assert not parts.config.network_confirmed
        assert list(parts.server_types.current) == ["default"]
        await parts.admin.settings.confirm_network(by="ann")
        wanted = await parts.admin.settings.wait_until_due(lambda: "")
    async with started() as parts:
        assert parts.config == wanted
        assert parts.config.pxe.interface == "eth7"
        assert str(parts.config.pxe.subnet) == "192.0.2.0/24"
        assert parts.config.pxe.enabled
        assert not parts.admin.settings.pending


@pytest.mark.parametrize("by_command", [True, False])
@pytest.mark.parametrize(
    ("old", "address", "given", "new"),
    [
        ("192.0.2.5:8080", "192.0.2.9", {}, "192.0.2.9:8080"),
        ("192.0.2.5:8080", "198.51.100.9", {"interface": "eth7"}, "198.51.100.9:8080"),
        ("192.0.2.5:8080", "172.17.0.2", {"interface": "eth7", "subnet": "192.0.2.0/24"}, None),
        ("provd.lan:8080", "192.0.2.9", {}, None),
        ("192.0.2.7:81", "192.0.2.9", {}, None),
        ("203.0.113.1:8080", "192.0.2.9", {}, None),
    ],
)
async def test_only_a_direct_url_follows_a_move(started, monkeypatch, by_command, old, address, given, new):
    async with started() as parts:
        await parts.admin.settings.confirm_network({"server.public_url": f"http://{old}"}, by="ann")
        moved = evolve(interfaces.interfaces()[0], addresses=[IPv4Interface(f"{address}/24")])
        monkeypatch.setattr(interfaces, "interfaces", lambda: [moved])
        if by_command:
            async with open_commands(parts) as run:
                ended = await run(confirm_network, "--yes", *(f"--{key}={given[key]}" for key in given))
            assert f"as http://{new or old}" in ended.output
        else:
            await parts.admin.settings.confirm_network({f"pxe.{key}": given[key] for key in given}, by="ann")
        assert parts.admin.settings.wanted.server.public_url == f"http://{new or old}"


def test_a_named_file_must_exist(started, tmp_path):
    with pytest.raises(ConfigError, match="cannot be read"):
        load_settings(tmp_path / "provisioning.yaml", {})
    (tmp_path / "provisioning.yaml").write_text("paths: {server_types: types.yaml}")
    with pytest.raises(ConfigError, match=r"types\.yaml: cannot be read"):
        layers.open_server_types(load_settings(None, {"STATE_DIRECTORY": str(tmp_path)}))


async def test_files_win(started, tmp_path):
    async with started() as parts:
        mine = {"install.domain": "a.example", "install.country": "at", "pxe.enabled": False}
        await parts.admin.settings.change(mine, by="ann")
        assert parts.config.install.domain == "a.example"
    (tmp_path / "provisioning.yaml").write_text(
        "install: {domain: b.example}\npxe: {interface: eth7, subnet: 192.0.2.0/24}"
    )
    async with started() as parts:
        assert parts.config.pxe.enabled
        with pytest.raises(Invalid, match=r"is set by .*provisioning.yaml:1"):
            await parts.admin.settings.change({"install.domain": "c.example"}, by="ann")
        found = {"install.domain": "c.example", "install.country": "de", "install.keyboard": "de"}
        await parts.admin.settings.propose(found, by="ann")
        install = parts.config.install
        assert install.domain == "b.example"
        assert install.country == "at"
        assert install.keyboard == "de"


async def test_the_root_password_is_hashed_and_sealed(started, tmp_path):
    async with started() as parts:
        assert parts.config.credentials.root_password_hash is None
        await parts.admin.settings.set_root_password(Secret("correct horse"), by="ann")
    async with started() as parts:
        hashed = parts.config.credentials.root_password_hash.reveal()
    assert hash_by_openssl("correct horse", hashed) == hashed
    digest = hashed.rpartition("$")[2]
    assert not any(digest.encode() in file.read_bytes() for file in (tmp_path / "state").glob("provd.db*"))


def hash_by_openssl(password, like):
    salt = like.removeprefix("$6$").rpartition("$")[0]
    command = ["openssl", "passwd", "-6", "-salt", salt, "-stdin"]
    return (
        subprocess.run(command, input=password.encode(), capture_output=True, check=True)
        .stdout.decode()
        .strip()
    )


@pytest.mark.parametrize("password", ["a", "pässwörd ", "x" * 64])
def test_hashes_as_openssl_does(password):
    hashed = hash_password(Secret(password))
    assert hashed == parse_root_password_hash(hash_by_openssl(password, hashed.reveal()))


async def test_a_root_password_with_a_nul_is_refused(started):
    async with started() as parts:
        with pytest.raises(Invalid, match="that you can type"):
            await parts.admin.settings.set_root_password(Secret("correct\0horse"), by="ann")


def test_the_default_type_never_guesses_a_disk():
    names = [parse_disk("System disk")]
    data = Disk(device="/dev/sda")
    system = Disk(device="/dev/sdb", system=True)
    assert resolve(names, [data]) == (data,)
    assert resolve(names, [data, system]) == (system,)
    with pytest.raises(UnclearDisk):
        resolve(names, [data, Disk(device="/dev/nvme0n1")])


@pytest.mark.parametrize(
    "name", ["provd..invalid", ".invalid", "x" * 64 + ".invalid", "x." * 130 + "invalid"]
)
async def test_a_url_that_dns_does_not_allow_is_refused(started, name):
    async with started() as parts:
        for change in (
            {"server.public_url": f"http://{name}"},
            {"notify.hook": {"webhook": f"http://{name}"}},
        ):
            with pytest.raises(Invalid, match=r"not an http or https URL|invalid host name"):
                await parts.admin.settings.change(change, by="ann")


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("server.public_url", "http://provd..invalid:8080"),
        ("notify.hook", {"webhook": "http://hook..invalid"}),
        ("server_types.old", {"display_name": "Old"}),
        ("pxe.enabled", True),
    ],
)
async def test_provd_starts_without_an_invalid_stored_value(started, key, value):
    async with started() as parts:
        await parts.admin.settings.change({"install.country": "at"}, by="ann")
        await parts.store.write(lambda db: settings.put(db, settings.StoredSetting(key, value)))
    async with started() as parts:
        assert list(parts.admin.settings.invalid) == [key]
        assert parts.config.install.country == "at"
        await parts.admin.settings.change({key: None}, by="ann")
        assert not parts.admin.settings.invalid
        assert key not in [row.key for row in parts.store.read(settings.everything)]
