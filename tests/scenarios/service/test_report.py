"""`provd report` after a rebuild that failed, on a machine that repeats provd's secrets in its log."""

import base64
import json
import re
import stat
from functools import partial
from pathlib import Path
from secrets import token_bytes, token_urlsafe

import pytest
import trio

from deploy.lab.homelab import free_port
from deploy.lab.machine.ssh.relay import Relay
from provd import __version__
from provd.baremetal.pxe.loader_records import WRITE_SECONDS
from provd.store.admin.settings import seal_context
from provd.system.keys import Seal
from support.daemon.canary import Evidence
from support.daemon.command import provd
from support.daemon.inventory import TOKEN as INVENTORY_TOKEN
from support.daemon.inventory import TYPE_ID, new_inventory, use_inventory
from support.daemon.world import TOKEN, Json, World, open_world

FORGED = "\x1b[2J\r== Doctor ==\n== Log of the installer ==\n==> auto_installer.log <==\n\u202eall is well"
TITLES = [
    "Versions",
    "Boot loaders",
    "Images",
    "Cluster nodes",
    "Doctor",
    "Operation",
    "Steps",
    "Boot progress",
    "Boot requests since provd started",
    "Hardware",
    "Log of the operation",
    "Log of the installer",
]


def new_secret() -> str:
    """It has no form that a pattern could know."""
    return f"s{token_urlsafe(12)}1"


async def start_with_secrets(world: World) -> tuple[dict[str, str], dict[str, str]]:
    """Returns the secrets that provd has, and those of which it keeps only a hash."""
    directory = world.lab.directory
    closed = f"127.0.0.1:{free_port()}"
    names = ("notification password", "notification topic", "webhook token", "mirror token", "type's power")
    held = {name: new_secret() for name in (*names, "host's power")}
    held["cluster password"] = f'{new_secret()} & "100%"/<b>'
    held["webhook key"] = f"whsec_{base64.b64encode(token_bytes(32)).decode()}"
    held["subscription key"] = f"pve2c-{token_bytes(5).hex()}"
    hashed = {"root password": new_secret()}
    with world.cluster.edit() as cluster:
        cluster.nodes["pve1"].root_password = held["cluster password"]
    (directory / "cluster-password").write_text(held["cluster password"])
    use_inventory(world, new_inventory(), nuc=TYPE_ID)

    def configure(document: Json) -> None:
        del document["credentials"]["root_password_hash"]
        document["proxmox"]["iso_mirror"] = f"http://{closed}/{held['mirror token']}/iso"
        webhook = f"http://{closed}/hook/{held['webhook token']}"
        document["notify"] = {"program": {"webhook": webhook, "secret": held["webhook key"]}}

    world.configure(configure)
    await world.start()
    await world.call("PUT", "/api/settings/root-password", {"password": hashed["root password"]}, expect=204)
    url = f"json://anna:{held['notification password']}@{closed}/{held['notification topic']}"
    spare = {
        "display_name": "Spare",
        "boot_disk": "/dev/sda",
        "hostname_prefix": "spare",
        "power": [{"driver": "http", "on": f"http://{closed}/on", "password": held["type's power"]}],
        "profile": {"repositories": "enterprise", "subscription_key": held["subscription key"]},
    }
    changes = {"notify.phone": {"url": url, "events": ["updates"]}, "server_types.spare": spare}
    await world.call("PATCH", "/api/settings", {"settings": changes})
    recovery = await world.call("POST", "/api/recovery/key")
    await world.call("PUT", "/api/recovery", {"recovery_key": recovery["file"]})
    master = (directory / "state/sealing.key").read_bytes()
    [(sealed,)] = world.rows("SELECT sealed FROM settings WHERE key LIKE '%root_password_hash'")
    key = (directory / "cluster-key").read_text().splitlines()
    held |= {
        "root password hash": json.loads(
            Seal(master).open(sealed, seal_context("credentials.root_password_hash"))
        ),
        "notification URL": url,
        "first API token": TOKEN,
        "API token": (await world.call("POST", "/api/tokens", {"name": "ci"}, expect=201))["token"],
        "cluster token": (directory / "cluster-token").read_text().strip().partition("=")[2],
        "inventory token": INVENTORY_TOKEN,
        "database key": master.hex(),
        "recovery key": recovery["recovery_key"],
        **{f"cluster SSH key, line {number}": line for number, line in enumerate(key[1:-1])},
    }
    link = await world.call("POST", "/api/sign-in-links", {}, expect=201)
    hashed["sign-in link"] = link["url"].partition("=")[2]
    return held, hashed


def found_in(text: str, secrets: dict[str, bytes]) -> set[str]:
    evidence = Evidence()
    evidence.add("text", text.encode())
    return {find.secret for find in evidence.search(secrets)}


def sections_of(text: str) -> dict[str, str]:
    _, *rest = re.split(r"^== (.*) ==$", text, flags=re.MULTILINE)
    assert rest[::2] == TITLES
    return dict(zip(rest[::2], rest[1::2], strict=True))


async def test_the_report_of_a_failed_rebuild_has_no_secret(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """From the daemon, and from the database after a crash, which stays as it is."""
    async with open_world(tmp_path / "lab", trusted=True) as world:
        held, hashed = await start_with_secrets(world)
        secrets = {name: value.encode() for name, value in (held | hashed).items()}
        send_log = Relay.log

        async def log_secrets(relay: Relay, *lines: str) -> None:
            if lines and lines[-1].startswith("ERROR"):
                assert relay.settings is not None
                seal = Seal(bytes.fromhex(held["database key"]))
                [(key, answer)] = world.rows("SELECT sealed_key, sealed_answer FROM operations")
                [token] = re.findall(
                    r'auth-token = "(\w+)"', seal.open(answer, "operations/1/answer").decode()
                )
                tokens = {"machine token": token, "relay token": relay.settings["token"]}
                secrets.update({name: value.encode() for name, value in tokens.items()})
                secrets["temporary SSH key"] = seal.open(key, "operations/1/key")
                repeated = [f"INFO: saw {value} here" for value in (held | tokens).values()]
                error = f"{lines[-1]} {held['cluster password']} {held['API token']}"
                lines = (FORGED, *repeated, *lines[:-1], error)
            await send_log(relay, *lines)

        monkeypatch.setattr(Relay, "log", log_secrets)
        machine = world.machine()
        machine.faults.write_error = True
        plug = {
            "driver": "http",
            "on": f"http://127.0.0.1:{free_port()}/on",
            "password": held["host's power"],
        }
        operation = await world.rebuild(await world.register(machine, options={"power": [plug]}))
        world.power_on(machine)
        assert (await world.until_over(operation))["outcome"] == "failed"
        # The search finds them where they are not masked. provd removes two by their form when they arrive.
        logs = await world.call("GET", "/api/operations/1/installer-log")
        stored = found_in(logs["files"][0]["text"], secrets)
        assert set(held) - stored == {"root password hash", "inventory token"}

        run = partial(provd, "report", "--output", config=world.lab.configuration)
        online = await run(str(tmp_path / "online.txt"))
        viewer = await world.call("POST", "/api/tokens", {"name": "viewer", "role": "view"}, expect=201)
        remote = await provd(
            "report", "nuc1", "--output", "-", PROVD_SERVER=world.lab.public_url, PROVD_TOKEN=viewer["token"]
        )
        assert "Calling low-level installer" in remote.out, remote.err
        assert found_in(remote.out, secrets) == set()
        unknown = await run(str(tmp_path / "unknown.txt"), "9")
        await trio.sleep(2 * WRITE_SECONDS)  # In simulated time, until the record of the boot is saved.
        public = [await provd("report", "--public", config=world.lab.configuration)]
        await world.kill()
        files = [world.database, world.database.with_name("provd.db-wal")]
        before = [file.read_bytes() for file in files]
        offline = await run(str(tmp_path / "offline.txt"))
        public.append(await provd("report", "--public", config=world.lab.configuration))
        assert [file.read_bytes() for file in files] == before

    private = ("nuc1", "pve1", "127.", " /", machine.mac, machine.serial, machine.hardware.disks[0].serial)
    for ended in public:
        assert "Operation: installation failed\n" in ended.out
        assert "Model: NUC13ANHi5\n" in ended.out
        assert (
            "Processor: 13th Gen Intel(R) Core(TM) i5-1340P\nFirmware: ANRPL357.0031 10/12/2023\n"
            in ended.out
        )
        assert "Network driver: igc\n" in ended.out
        assert "Memory: unknown" not in ended.out
        assert found_in(ended.out, secrets) == set()
        assert [value for value in private if value in ended.out] == []
    assert unknown.status == 1
    assert unknown.err == "Error: Operation 9 not found\n"
    assert not (tmp_path / "unknown.txt").exists()
    for ended, file in ((online, tmp_path / "online.txt"), (offline, tmp_path / "offline.txt")):
        assert ended.status == 0, ended.err
        text = file.read_text()
        assert found_in(text + ended.err, secrets) == set()
        assert stat.S_IMODE(file.stat().st_mode) == 0o600
        assert text.replace("\n", "").isprintable()
        for shown in (ended.err, text.partition("\n\n")[0]):
            assert "Operation: 1, installation of nuc1 (the newest one that failed)" in shown
            assert "MAC addresses, serial numbers" in shown
        parts = sections_of(text)
        assert f"provd: {__version__}" in parts["Versions"]
        assert "default" in parts["Images"]
        assert "server.public_url" in parts["Doctor"]
        assert "unable to partition harddisk" in parts["Operation"]
        assert "failed" in parts["Steps"]
        assert re.search(r"seen +answer: ", parts["Boot progress"])
        assert machine.serial in parts["Hardware"]
        assert "Disk seen in this operation: /dev/nvme0n1 (Samsung" in parts["Hardware"]
        assert "installation started" in parts["Log of the operation"]
        assert "Calling low-level installer" in parts["Log of the installer"]
        assert parts["Log of the installer"].count("INFO: saw ") == len(held) + 2
    assert "Missing" not in online.err
    assert "Written without the daemon: provd is not running" in offline.err
