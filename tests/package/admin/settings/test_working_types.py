"""Server types that cannot work, and files without keys."""

import json
from types import SimpleNamespace

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD
from provd.cli.offline import check_config
from provd.config.server_types import ServerType, ServerTypes
from provd.domain.errors import ConfigError, Conflict, Invalid
from provd.domain.hosts import HostOptions, Mac
from provd.domain.provisioning.profile import Profile
from provd.provisioning.hosts.register import HostDefinition
from provd.provisioning.preflight.run import run_checks
from provd.status.alerts import all_alerts
from provd.store.cluster import node_machines

TYPE = {"display_name": "NUC", "boot_disk": "/dev/sda", "hostname_prefix": "nuc"}
POOL = {"first": "192.0.2.51/24", "last": "192.0.2.59", "gateway": "198.51.100.1", "dns": "192.0.2.1"}
MAC = Mac("02:00:00:00:00:07")
BROKEN = [
    ({"filesystem": "zfs"}, "raid"),
    ({"raid": "raid1"}, "raid"),
    ({"disks": ["/dev/sda", "/dev/sdb"]}, "disks"),
    ({"filesystem": "zfs", "raid": "raidz-1", "disks": ["/dev/sda", "/dev/sdb"]}, "disks"),
    ({"filesystem": "btrfs", "raid": "raid0", "product": "pbs"}, "filesystem"),
    ({"addresses": POOL}, "addresses"),
    ({"profile": {"pci_passthrough": ["10de:2684"]}}, "profile.pci_passthrough"),
    ({"profile": {"script": "setup.sh"}}, "profile.script"),
]


async def test_saving_refuses_a_type_that_cannot_work(started, tmp_path):
    async with started() as parts:
        change = parts.admin.settings.change
        for values, key in BROKEN:
            with pytest.raises(Invalid) as refused:
                await change({"server_types.x": TYPE | values}, by="ann")
            assert refused.value.field == f"server_types.x.{key}"
        (tmp_path / "scripts").mkdir()
        (tmp_path / "scripts/setup.sh").touch()
        await change({"server_types.x": TYPE | {"profile": {"script": "setup.sh"}}}, by="ann")

        await change({"install.filesystem": "zfs", "install.raid": "raid0"}, by="ann")
        await change({"server_types.mirror": TYPE | {"raid": "raid1"}}, by="ann")
        with pytest.raises(Invalid, match=r"server_types\.mirror\.raid"):
            await change({"install.filesystem": "ext4"}, by="ann")

        (tmp_path / "scripts/setup.sh").unlink()
        await change({"install.country": "at"}, by="ann")
        assert "server_type:x" in [alert.id for alert in all_alerts(parts)]


@pytest.mark.parametrize(("values", "key"), BROKEN)
async def test_an_existing_type_loads_with_an_alert(started, tmp_path, monkeypatch, values, key):
    file = tmp_path / "server-types.yaml"
    file.write_text(f"server_types:\n  good: {json.dumps(TYPE)}\n  bad: {json.dumps(TYPE | values)}\n")
    async with started() as parts:
        [alert] = [alert for alert in all_alerts(parts) if alert.name == "server_type"]
        assert alert.message.startswith(f"The server type bad cannot work. {key}: ")
        registry = parts.provisioning.registry
        host = await registry.register(HostDefinition(mac=MAC, server_type="bad"), "ann")
        await registry.configure(host.id, HostOptions(loader="ipxe.efi"), "ann")
    monkeypatch.setenv("STATE_DIRECTORY", str(tmp_path / "state"))
    with pytest.raises(ConfigError, match=f"{file}:3: server_types.bad.{key}: "):
        check_config(None)


def test_passthrough_without_iommu_blocks_the_installation():
    profile = Profile(pci_passthrough=("10de:2684",))
    for gpu in (False, True):
        facts = evolve(GOOD, profile=profile, server_type=ServerType(**TYPE, gpu=gpu, profile=profile))
        assert ("server type" in [check.name for check in run_checks(facts).blockers]) is not gpu


async def test_the_last_type_stays(started):
    async with started() as parts:
        await parts.admin.settings.add_default_type()
        with pytest.raises(Invalid, match="is the last server type"):
            await parts.admin.settings.change({"server_types.default": None}, by="ann")
        await parts.admin.settings.change({"server_types.default": None, "server_types.x": TYPE}, by="ann")


async def test_the_type_of_a_node_keeps_its_product(started, monkeypatch):
    async with started() as parts:
        change = parts.admin.settings.change
        await change({"server_types.x": TYPE}, by="ann")
        host = await parts.provisioning.registry.register(HostDefinition(mac=MAC, server_type="x"), "ann")
        with monkeypatch.context() as patch:
            patch.setattr(node_machines, "current", lambda db: [SimpleNamespace(name=host.hostname)])
            with pytest.raises(Conflict, match="nuc1 is in the cluster"):
                await change({"server_types.x": TYPE | {"product": "pbs"}}, by="ann")
        await change({"server_types.x": TYPE | {"product": "pbs"}}, by="ann")


@pytest.mark.parametrize("text", ["", "# a: b\n", "---\n# a: b\n", "\ufeff\r\n"])
async def test_files_without_keys_count_as_none(started, tmp_path, text):
    for name in ("provisioning.yaml", "server-types.yaml"):
        (tmp_path / name).write_text(text)
    async with started() as parts:
        await parts.admin.settings.add_default_type()
        assert list(parts.server_types.current) == ["default"]


def test_types_stay_while_an_editor_has_emptied_their_file(tmp_path):
    file = tmp_path / "server-types.yaml"
    file.write_text(json.dumps({"server_types": {"x": TYPE}}))
    types = ServerTypes(file)
    file.write_text("")
    assert not types.reload()
    assert list(types.current) == ["x"]
    file.write_text(types.problem.split("`")[1])
    assert types.reload()
    assert not types.current
