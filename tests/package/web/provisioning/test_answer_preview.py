"""The preview of an answer file, without secrets."""

import json
import tomllib
from typing import Any, cast

from attrs import evolve

from package.web.page_lab import HASH, TYPES, get, register
from provd.baremetal.installer.answer_preview import MASK, TOKEN
from provd.domain.baremetal.hardware import Hardware, Link
from provd.domain.hosts import Host
from provd.domain.operations import Kind
from provd.parts import Parts
from provd.store import images
from provd.store.baremetal import hardware
from provd.web.provisioning.answer_preview import answer_view


async def preview(parts: Parts, host: Host) -> dict[str, Any]:
    response = await get(parts, f"/api/hosts/{host.id}/answer")
    assert response.status_code == 200
    text = await response.get_data(as_text=True)
    assert HASH not in text
    assert HASH.rpartition("$")[2] not in text
    found: dict[str, Any] = await response.get_json()
    return found


async def test_the_preview_is_the_answer_without_the_hash(parts: Parts) -> None:
    """Everything else is unchanged."""
    host = await register(parts, "m1", server_type="mirror")
    found = await preview(parts, host)
    assert f'root-password-hashed = "{MASK}"' in found["toml"]
    assert 'fqdn = "m1.' in found["toml"]
    answer = tomllib.loads(found["toml"])
    assert answer["disk-setup"] == {
        "filesystem": "zfs",
        "disk-list": ["/dev/sda", "/dev/sdb"],
        "zfs": {"raid": "raid1"},
    }
    assert answer["first-boot"]["url"].endswith(f"/api/hosts/{host.id}/first-boot-script?token={TOKEN}")
    assert found["machine"] == "assumed"
    assert found["wrong"] == []
    assert found["problem"] == ""


async def test_uses_the_reported_hardware(parts: Parts) -> None:
    """Without the registered NIC, the preview is an estimate."""
    host = await register(parts, "pve1")
    machine = Hardware(identity="x", product="NUC", installer=(8, 4), links=(Link("eno1", host.mac),))
    await parts.app_state.change(lambda change: hardware.keep(change.db, host.id, machine, change.at))
    found = await preview(parts, host)
    assert found["machine"] == "reported"
    assert found["release"] == "8.4"


async def test_the_preview_has_no_token(parts: Parts) -> None:
    """Also during an installation."""
    host = await register(parts, "pve1")
    before = await preview(parts, host)
    await parts.operations.start(host.id, Kind.REBUILD, "a test")
    await parts.provisioning.callbacks.boot_scripts.script(str(host.mac), "192.0.2.7", None)
    question = {
        "iso": {"release": "9.1"},
        "product": {"product": "pve"},
        "network_interfaces": [{"link": "eno1", "mac": str(host.mac)}],
    }
    sent = tomllib.loads(
        (
            await parts.provisioning.callbacks.installer_requests.answer(
                json.dumps(question).encode(), "192.0.2.7"
            )
        ).decode()
    )
    after = await preview(parts, host)
    assert before["machine"] == "assumed"
    assert after["machine"] == "reported"
    shown = tomllib.loads(after["toml"])
    for section in ("post-installation-webhook", "first-boot"):
        url, _, token = sent[section].pop("url").partition("?token=")
        assert len(token) == 32
        assert token not in after["toml"]
        assert shown[section].pop("url") == f"{url}?token={TOKEN}"
    assert shown["global"].pop("root-password-hashed") == MASK
    assert sent["global"].pop("root-password-hashed") == HASH
    assert shown == sent


async def test_shows_errors_of_the_installer(parts: Parts) -> None:
    """Beside the answer file, or instead of it."""
    host = await register(parts, "pve1")
    foreign = evolve(parts.config.install, keyboard="us")
    refused = answer_view(evolve(parts, config=evolve(parts.config, install=foreign)), host.id)
    assert 'keyboard = "us"' in str(refused["toml"])
    assert refused["problem"] == ""
    assert any("global.keyboard" in sentence for sentence in cast("list[str]", refused["wrong"]))
    old = Hardware(identity="x", product="NUC", installer=(8, 3), links=(Link("eno1", host.mac),))
    await parts.app_state.change(lambda change: hardware.keep(change.db, host.id, old, change.at))
    found = await preview(parts, host)
    assert found["toml"] == ""
    assert "8.4 or later" in found["problem"]


async def test_the_release_of_the_preview(parts: Parts) -> None:
    """That of the default image. With another web server, the last reported one."""
    host = await register(parts, "pve1")
    image = images.NewImage(
        name="proxmox-ve_9.1-1",
        product="pve",
        release="9.1-1",
        sha256="0" * 64,
        size=1,
        mode_offset=0,
        prepared_sha256="0" * 64,
    )
    await parts.app_state.change(lambda change: images.add(change.db, image, change.at))
    own = evolve(parts.config, proxmox=evolve(parts.config.proxmox, installer_url=""))
    assert answer_view(evolve(parts, config=own), host.id)["release"] == "9.1"
    assert (await preview(parts, host))["release"] == "9.2"


async def test_a_preview_without_a_server_type(parts: Parts) -> None:
    """It has the reason and no text."""
    host = await register(parts, "m1", server_type="mirror")
    parts.server_types.path.write_text(TYPES.replace("mirror:", "other:"))
    assert parts.server_types.reload()
    found = await preview(parts, host)
    assert found["toml"] == ""
    assert "server type 'mirror' not found" in found["problem"]
    assert (await get(parts, "/api/hosts/99/answer")).status_code == 404
