"""`provd apply` with files as people type them, against the real API."""

import json
from functools import partial
from io import BytesIO
from itertools import count

import click
import pytest
import trio

from package.web.page_lab import config_in
from provd.cli.client import Client, error_of_response
from provd.cli.hosts import file
from provd.cli.output import read_password
from provd.config.provisioning import load_config
from provd.domain.errors import ConfigError
from provd.provisioning.hosts.declared import HostsFile
from provd.store.host_options import options_from_json
from provd.web.app import create_app
from provd.web.http.request_bodies import parse_body
from provd.wiring import open_parts

TYPES = """\
server_types:
  nuc:
    display_name: NUC
    boot_disk: /dev/sda
    hostname_prefix: nuc
    addresses: {first: 10.0.0.10/16, last: 10.0.9.0, gateway: 10.0.0.1, dns: 10.0.0.1}
"""
HOST = "hosts:\n- mac: 52:54:00:12:34:56\n  server_type: nuc\n"


@pytest.fixture
async def parts(tmp_path):
    config = load_config(config_in(tmp_path), {"STATE_DIRECTORY": str(tmp_path / "state")})
    config.paths.server_types.write_text(TYPES)
    async with open_parts(config, {}) as parts:
        yield parts


@pytest.fixture
def apply(parts, tmp_path):
    """Runs the command with this text in its file, and returns all hosts as exported."""
    api = create_app(parts).test_client()

    class AppClient(Client):
        def post(self, path, body=None, returns=None, **query):
            response = trio.from_thread.run(partial(api.post, path, json=body, query_string=query))
            found = trio.from_thread.run(response.get_json)
            if response.status_code != 200:
                raise error_of_response(
                    response.status_code, response.content_type, json.dumps(found).encode()
                )
            return found

    async def apply(text):
        (tmp_path / "hosts.yaml").write_text(text)
        command = partial(file.apply.main, obj=AppClient(), standalone_mode=False)
        await trio.to_thread.run_sync(command, [str(tmp_path / "hosts.yaml"), "--yes"])
        return (await (await api.get("/api/hosts/export")).get_json())["hosts"]

    return apply


async def test_dotted_keys_are_read_and_named_with_their_line(apply):
    dotted = f"{HOST}  options.country: no\n  options:\n    profile.microcode: no\n"
    [host] = await apply(dotted)
    assert (host["options"]["country"], host["options"]["profile"]) == ("no", {"microcode": False})
    with pytest.raises(ConfigError, match=r"hosts.yaml:7: hosts\[0\].options.nodeid: 'one' is not"):
        await apply(f"{dotted}  options.nodeid: one\n")


async def test_values_arrive_as_typed(apply):
    [host] = await apply(f"""{HOST}\
  serial: 20240917331
  protected: 'yes'
  options:
    country: no
    discovery: off
    nodeid: 7
    profile: {{microcode: no, dns: ['fe80::1%eno1']}}
    power:
    - {{driver: ipmi, address: 192.0.2.31, port: '624', username: 1.10, password: 123456, bios: yes}}
    - {{driver: fence, agent: fence_apc, plug: 3}}
""")
    assert host["serial"] == "20240917331"
    assert host["protected"] == "yes"
    assert host["options"] == {
        "country": "no",
        "discovery": "off",
        "nodeid": 7,
        "profile": {"microcode": False, "dns": ["fe80::1%eno1"]},
        "power": [
            {"driver": "ipmi", "address": "192.0.2.31", "port": 624, "username": "1.10", "bios": True},
            {"driver": "fence", "agent": "fence_apc", "plug": "3"},
        ],
    }


async def test_mac_addresses_as_devices_print_them(apply):
    for mac in ("525400123456", "5254.0012.3456", "5254-0012-3456", "525400-123456", "52 54 00 12 34 56"):
        [host] = await apply(HOST.replace("52:54:00:12:34:56", mac))
        assert host["mac"] == "52:54:00:12:34:56"


async def test_names_and_addresses_further_down_are_not_given_away(apply):
    found = await apply(f"""{HOST}\
- mac: 52:54:00:00:00:02
  server_type: nuc
  hostname: NUC1
  options: {{address: {{cidr: 10.0.0.10/16, gateway: 10.0.0.1, dns: 10.0.0.1}}}}
""")
    assert [
        (host["hostname"], (host.get("options") or host["learned"])["address"]["cidr"]) for host in found
    ] == [
        ("nuc1", "10.0.0.10/16"),
        ("nuc2", "10.0.0.11/16"),
    ]


async def test_errors_name_the_cause(apply):
    zone = "after % is not the name of an interface"
    for line, error in {
        "  protected: false": ":4: .*takes a reason",
        "  hostname: pve1.home.arpa": "use pve1, and set the option `domain` to 'home.arpa'",
        "  options: {links: ['fd00::1%{{7}}']}": zone,
        "  options: {address: {cidr: 'fd00::2%$(id)/64', gateway: 'fd00::1', dns: 'fd00::1'}}": zone,
        "  options: {profile: {dns: ['fd00::1%a b']}}": zone,
        "  options: {profile: {network: [{name: vmbr0, address: 'fd00::1%;/64'}]}}": zone,
        "- {}\n" * 1000: "more than 1000 hosts",
        "#" * 2**20: "larger than 1048576 bytes",
    }.items():
        with pytest.raises(ConfigError, match=error):
            await apply(HOST + line)


def test_a_stored_address_opens_with_any_zone():
    assert str(options_from_json('{"links": ["fd00::1%{{7}}"]}').links[0]) == "fd00::1%{{7}}"


def test_the_api_accepts_a_file_with_a_byte_order_mark():
    assert parse_body(HostsFile, json.dumps({"hosts": []}).encode("utf-8-sig")).hosts == ()


async def test_the_work_grows_linearly(apply, parts):
    """Counts the instructions of SQLite, which do not depend on the speed of the machine."""
    steps = []
    await parts.app_state.change(lambda change: change.db.set_progress_handler(lambda: steps.append(1), 10))
    numbers = count()
    per_host = []
    for size in (20, 200):
        steps.clear()
        lines = [f"- {{mac: 5254{next(numbers):08}, server_type: nuc}}" for _ in range(size)]
        await apply("\n".join(["hosts:", *lines]))
        per_host.append(len(steps) / size)
    assert 0 < per_host[1] < 1.3 * per_host[0]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_password_files(encoding):
    assert read_password(BytesIO("pass wörd \r\ny\n".encode(encoding))) == "pass wörd "
    with pytest.raises(click.BadParameter, match="larger than 4096 bytes"):
        read_password(BytesIO(("x" * 5000).encode(encoding)))


async def test_the_most_hosts_can_each_have_a_mirror_and_an_address(apply):
    hosts = "".join(
        f"- mac: '52:54:00:00:{n >> 8:02x}:{n & 255:02x}'\n  server_type: nuc\n  hostname: n{n}\n  options:\n"
        f"    filesystem: zfs\n    raid: raid1\n    disks: [/dev/sda, /dev/sdb]\n"
        f"    address: {{cidr: 10.0.{1 + n // 250}.{1 + n % 250}/16, gateway: 10.0.0.1, dns: 10.0.0.1}}\n"
        for n in range(1000)
    )
    assert len(await apply(f"hosts:\n{hosts}")) == 1000
