"""The API and the page of the settings."""

import json
import re
import shutil
from contextlib import asynccontextmanager

import pytest
from attrs import frozen

from package.web.page_lab import EVIL, Page, host_in
from provd.config import examples
from provd.domain.lifecycle import State
from provd.domain.roles import Role
from provd.domain.text.secrets import Secret
from provd.store import activity
from provd.web.app import create_app
from provd.web.http import auth
from support.example_config import EXAMPLES

TYPE = {"display_name": "NUC", "boot_disk": "/dev/sda", "hostname_prefix": "nuc"}
BMC = {"driver": "redfish", "url": "https://{hostname}-bmc", "username": "root", "password": "bmc-s3cret"}
KEY = "whsec_czNjcmV0czNjcmV0czNjcmV0czNjcmV0czNjcmV0"


@frozen
class Api:
    parts: object
    client: object

    async def call(self, method, path, body=None, role=Role.ADMIN):
        token = await auth.create_token(
            self.parts.app_state, f"t{Secret.random().digest().hex()[:8]}", by="", role=role
        )
        headers = {"Authorization": f"Bearer {token.reveal()}"}
        more = {} if body is None else {"json": body}
        response = await self.client.open(path, method=method, headers=headers, scheme="https", **more)
        return response.status_code, await response.get_data(as_text=True)

    async def change(self, settings):
        status, text = await self.call("PATCH", "/api/settings", {"settings": settings})
        return status, json.loads(text)

    async def settings(self):
        return {
            setting["key"]: setting
            for setting in json.loads((await self.call("GET", "/api/settings"))[1])["settings"]
        }


@pytest.fixture
def opened(started):
    @asynccontextmanager
    async def start(state="state"):
        async with started(state) as parts:
            yield Api(parts, create_app(parts).test_client())

    return start


def power(**driver):
    return {"server_types.x": {**TYPE, "power": [driver]}}


WRONG = [
    ({"install.timezone": "Mars/Base"}, "install.timezone"),
    ({"install.domain": {"a": 1}}, "install.domain"),
    ({"install.filesystem": "zfs"}, "install.raid"),
    ({"pxe.interface": "eth9", "pxe.subnet": "192.0.2.0/24"}, "pxe.interface"),
    ({"pxe.interface": "eth7", "pxe.subnet": "198.51.100.0/24"}, "pxe.subnet"),
    ({"server.auth": False}, "server.auth"),
    ({"server_types": {}}, "server_types"),
    ({"server_types.x": {**TYPE, "lvm.maxvz": 1, "lvm": {"maxvz": 2}}}, "server_types.x.lvm.maxvz"),
    ({"server_types.x y": TYPE}, "server_types.x y"),
    ({"server_types.x": {**TYPE, "profile": {"script": "../x"}}}, "server_types.x.profile.script"),
    (
        {"server_types.x": {**TYPE, "filesystem": "zfs", "raid": "raid1", "disks": [TYPE["boot_disk"]]}},
        "server_types.x.disks",
    ),
    ({"credentials.cluster_token_file": "token"}, "credentials.cluster_token_file"),
    ({"credentials.root_password_hash": "plain"}, "credentials.root_password_hash"),
    ({"credentials.root_ssh_keys": [f"ssh-ed25519 {examples.SSH_KEY}"]}, "credentials.root_ssh_keys"),
    (power(driver="command", on=["/bin/true"]), "server_types.x.power.0.driver"),
    (power(**BMC, password_file="password"), "server_types.x.power.0.password_file"),
    (power(**{**BMC, "password": "***"}), "server_types.x.power.0.password"),
    (power(driver="fence", agent="fence_apc", options=["ssh_path=x"]), "server_types.x.power.0.options"),
    ({"notify.x": {"url_file": "url"}}, "notify.x.url_file"),
    ({"notify.x": {"url": "discord://a/b?template=file"}}, "notify.x.url"),
    ({"notify.x": {"url": "mailto://a:b@c?from=a;%70gpkey=file"}}, "notify.x.url"),
    ({"notify.x": {"url": "ntfy://a,fcm://b"}}, "notify.x.url"),
    ({"notify.x": {"url": "syslog://a"}}, "notify.x.url"),
    ({"notify.x": {"webhook": "http://localhost/", "secret": "short"}}, "notify.x.secret"),
]


async def test_a_wrong_value_is_named_and_changes_nothing(opened):
    async with opened() as api:
        before = await api.settings()
        for wrong, path in WRONG:
            status, problem = await api.change({"install.country": "at", **wrong})
            assert status == 422
            assert ".".join(map(str, problem["errors"][0]["path"])) == path
        assert await api.settings() == before
    async with opened() as api:
        assert await api.settings() == before


async def test_only_administrators_see_and_change_settings(opened):
    async with opened() as api:
        for method, path in (
            ("GET", "/settings"),
            ("GET", "/api/settings"),
            ("GET", "/api/settings/export"),
            ("PATCH", "/api/settings"),
            ("POST", "/api/settings/network"),
            ("PUT", "/api/settings/root-password"),
            ("DELETE", "/api/settings/dhcp-server"),
        ):
            body = None if method == "GET" else {}
            assert (await api.call(method, path, body, Role.OPERATE))[0] == 403


async def test_a_secret_under_a_dotted_key_is_encrypted(opened, tmp_path):
    secret = "pve2c-0123456789"
    async with opened() as api:
        status, view = await api.change({"server_types.x.1": {**TYPE, "profile.subscription_key": secret}})
        assert status == 200
        assert api.parts.server_types.current["x.1"].profile.subscription_key == secret
        stored = "".join(file.read_text("latin-1") for file in (tmp_path / "state").glob("provd.db*"))
        assert secret not in json.dumps(view) + stored


async def test_dotted_keys_in_the_file_win_over_stored_settings(opened, tmp_path):
    (tmp_path / "provisioning.yaml").write_text("install.country: at\nnotify.phone.url: ntfy://localhost/a\n")
    async with opened() as api:
        assert (await api.change({"install.country": "de"}))[0] == 422
        assert (await api.change({"install.timezone": "Europe/Vienna"}))[0] == 200
        assert (api.parts.config.install.country, api.parts.config.install.timezone) == (
            "at",
            "Europe/Vienna",
        )
        assert (await api.settings())["notify.phone"]["file"].endswith("provisioning.yaml:2")


async def test_secrets_are_kept_but_never_shown(opened, tmp_path, caplog):
    caplog.set_level("DEBUG")
    async with opened() as api:
        _, view = await api.change(
            {
                "server_types.compute": {**TYPE, "display_name": EVIL, "power": [BMC]},
                "notify.phone": {"url": "ntfy://localhost/s3cret"},
                "notify.robot": {"webhook": "http://localhost/s3cret", "secret": KEY},
            }
        )
        await api.call("PUT", "/api/settings/root-password", {"password": "root-s3cret"})
        host = await host_in(api.parts, State.REGISTERED)
        shown = await api.settings()
        paths = [
            "/settings",
            "/api/settings",
            "/api/server-types",
            f"/hosts/{host.id}",
            f"/api/hosts/{host.id}",
        ]
        paths += [f"/api/settings/export?file={file}.yaml" for file in ("provisioning", "server-types")]
        texts = [(await api.call("GET", path))[1] for path in paths]
        assert "evil" not in {tag for tag, _ in Page(texts[0]).elements}
        texts += [
            json.dumps(view),
            caplog.text,
            str(api.parts.store.read(lambda db: activity.latest(db, 99))),
        ]
        texts += [file.read_text("latin-1") for file in (tmp_path / "state").glob("provd.db*")]
        assert not re.findall(rf".{{0,80}}(?:s3cret|{KEY}|\$6\$)", "\n".join(texts))

        kept = {key: shown[key]["value"] for key in ("server_types.compute", "notify.phone")}
        kept["server_types.compute"]["gpu"] = True
        kept["notify.phone"]["events"] = ["failed"]
        assert (await api.change(kept))[0] == 200
        assert api.parts.monitoring.notifier.targets["phone"].topics == {"failed"}
        kept["server_types.compute"]["power"][0]["url"] = "https://elsewhere"
        assert (await api.change(kept))[0] == 422
    async with opened() as api:
        assert api.parts.server_types.current["compute"].power[0].password == Secret("bmc-s3cret")
        assert api.parts.monitoring.notifier.targets["phone"].url == Secret("ntfy://localhost/s3cret")

    (tmp_path / "state" / "sealing.key").unlink()
    async with opened() as api:
        assert api.parts.config.credentials.root_password_hash is None
        assert "compute" in api.parts.server_types.current
        assert "the secrets of notify.phone" in (await api.call("GET", "/settings"))[1]


async def test_hosts_and_running_rebuilds_keep_their_settings(opened):
    async with opened() as api:
        await api.change({"server_types.compute": TYPE})
        await host_in(api.parts, State.INSTALLING)
        for harmful in (
            {"server_types.compute": None},
            {"server_types.compute": {**TYPE, "boot_disk": "/dev/sdb"}},
            {"install.domain": "other.example"},
        ):
            assert (await api.change(harmful))[0] == 409
        status, view = await api.change(
            {"server_types.x": TYPE, "server.allowed_hosts": ["provd.ts.example"]}
        )
        assert status == 200
        assert view["pending"] == ["server.allowed_hosts"]
        assert view["waiting_for"].startswith("the end of rebuild 1 of")
        assert not api.parts.config.server.allowed_hosts


async def test_a_broken_file_delays_settings_instead_of_stopping_provd(opened, tmp_path):
    async with opened() as api:
        (tmp_path / "server-types.yaml").write_text("server_types: [")
        _, view = await api.change({"pxe.unknown": "menu"})
        assert view["waiting_for"].startswith(f"a correction of {tmp_path}/server-types.yaml")


async def test_rebuilds_are_blocked_without_network_and_root_password(opened):
    async with opened() as api:
        await api.change({"server_types.compute": TYPE})
        host = await host_in(api.parts, State.REGISTERED)
        status, text = await api.call("POST", f"/api/hosts/{host.id}/rebuild", {})
        assert status == 409
        assert {"network boot", "root password"} <= {check["name"] for check in json.loads(text)["checks"]}


async def test_the_export_is_read_back(opened, tmp_path):
    async with opened() as api:
        await api.call("POST", "/api/settings/network", {})
        mine = {
            "install.country": "no",
            "identity": "trust-first-use",
            "ssh.port": "2222",
            "server_types.a.b": {
                **TYPE,
                "display_name": "on: #1 ü",
                "gpu": "yes",
                "power": [{"driver": "wake-on-lan"}],
            },
        }
        assert (await api.change(mine))[0] == 200
        files = {
            name: (await api.call("GET", f"/api/settings/export?file={name}"))[1]
            for name in ("provisioning.yaml", "server-types.yaml")
        }
        config = api.parts.admin.settings.wanted
        types = api.parts.server_types.current
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    async with opened("other state") as api:
        api.parts.config.paths = config.paths
        assert api.parts.config == config
        assert api.parts.server_types.current == types
        assert {(await api.settings())[key]["source"] for key in mine} == {"file"}


async def test_example_values_are_not_active(opened, tmp_path):
    for name in ("provisioning.yaml", "server-types.yaml"):
        shutil.copy(EXAMPLES / name, tmp_path)
    async with opened() as api:
        config = api.parts.config
        gpu = api.parts.server_types.current["gpu"]
        assert config.server.public_url == "http://192.0.2.5:8080"
        assert config.pxe.enabled is False
        assert config.credentials.root_password_hash is None
        assert config.proxmox.existing_node is None
        assert gpu.profile.ssh_keys is None
        assert gpu.addresses is None
        checks = json.loads((await api.call("GET", "/api/readiness"))[1])["checks"]
        assert {"Network", "Root password", "Example values"} <= {
            check["name"] for check in checks if check["result"] != "ok"
        }
        assert (await api.call("PUT", "/api/settings/root-password", {"password": "12345678"}))[0] == 204


async def test_a_real_network_with_the_addresses_of_the_example_works(opened, tmp_path):
    text = (EXAMPLES / "provisioning.yaml").read_text().replace("FB:D7:72", "00:11:22")
    (tmp_path / "provisioning.yaml").write_text(text)
    async with opened() as api:
        config = api.parts.config
        assert config.server.public_url == examples.PUBLIC_URL
        assert config.pxe.interface == "eno1"
        assert str(config.proxmox.existing_node) == "192.168.1.10"
