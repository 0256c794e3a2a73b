"""What the owner reads before installing from a USB stick. No node answers in these tests."""

from ipaddress import ip_address

import pytest
import trio

from package.host_os.config_backup.saved_node import cluster_node as cluster_node
from package.provisioning.manual_install.sheet_files import ADDRESS, FILES
from package.provisioning.preflight.rebuild_facts import GOOD, with_facts
from package.web.page_lab import EVIL, dialog, get
from provd.cli.provisioning.manual_install import print_sheet
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore import network
from provd.provisioning.manual_install.sheet.console import FILE, console_commands, network_advice
from provd.provisioning.preflight.run import run_checks

PATH = "/api/hosts/1/installer-sheet"


async def read(cluster_node, path=PATH):
    sheet = await (await get(cluster_node.parts, path)).get_json()
    return sheet, {entry["name"]: entry["value"] for entry in sheet["entries"] if entry["value"]}


async def test_the_saved_settings_give_the_sheets_of_the_node_and_of_a_new_one(cluster_node, capsys):
    cluster_node.files = FILES
    await cluster_node.take()
    sheet, values = await read(cluster_node)
    shared = {"release": "8.4", "timezone": "Europe/Berlin", "gateway": "10.0.20.1", "dns": "10.0.20.53"}
    assert values == shared | {
        "filesystem": "zfs (RAID0)",
        "card": "02:00:00:00:00:0b or 02:00:00:00:00:0c",
        "fqdn": "PVE1.lan",
        "address": "10.0.20.3/24",
    }
    assert [tuple(disk.values()) for disk in sheet["disks"]] == [
        ("WDC WD40EFRX", "3.64 TiB", "WX1", False, "ZFS pool tank"),
        (EVIL, "unknown", "unknown", False, "unknown contents"),
        ("Samsung 980", "465.76 GiB", "SYS1", True, "the old system"),
    ]
    print_sheet(sheet)
    said = capsys.readouterr().out
    for text in ("WX1", *values.values(), *console_commands("20", lacp=True), "pve1 --onto 10.0.20.3"):
        assert text in said
    page = await dialog(cluster_node.parts, "/api/hosts/1/replace?dry_run=true", way="stick")
    assert "&lt;evil" in page
    assert "<evil" not in page

    new, values = await read(cluster_node, "/api/fresh-system/installer-sheet")
    assert values == shared | {"filesystem": "zfs"}
    assert new["disks"] == []
    assert new["console_commands"] == console_commands("20", lacp=False)


async def test_it_invents_nothing_and_lists_the_newest_disks_with_older_settings(cluster_node):
    await cluster_node.take()
    sheet, values = await read(cluster_node)
    assert sheet["disks"] == []
    assert list(values) == ["fqdn"]
    assert "does not know the disks" in sheet["disk_advice"][0]
    cluster_node.files = FILES
    await cluster_node.take()
    sheet, values = await read(cluster_node, f"{PATH}?snapshot={cluster_node.history()[-1].id}")
    assert len(sheet["disks"]) == 3
    assert "address" not in values
    assert (await get(cluster_node.parts, f"{PATH}?snapshot=99")).status_code == 422


@pytest.mark.parametrize(("tag", "lacp"), [("20", False), ("", True), ("20", True)])
async def test_the_console_commands_put_tag_and_bond_below_the_bridge(tmp_path, tag, lacp):
    file = tmp_path / "interfaces"
    file.write_text(f"iface vmbr0 {ADDRESS}\tbridge-ports enx001122334455\n\tbridge-fd 0\n\nsource x/*\n")
    edits = "\n".join(console_commands(tag, lacp=lacp)).replace("ifreload -a", "")
    await trio.run_process(["sh", "-ec", edits.replace(FILE, str(file))])
    [way] = network.uplinks_to(SystemFiles({FILE[1:]: Entry.of(file.read_text())}), ip_address("10.0.20.3"))
    assert way.card == "enx001122334455"
    assert way.tag == tag
    assert way.lacp == lacp


def test_only_a_numeric_tag_gets_into_a_command():
    assert console_commands("", lacp=False) == console_commands("$TAG", lacp=True) == []
    assert FILE in network_advice("$TAG", lacp=True)


@pytest.mark.parametrize("lack", [{"image": None}, {"network_confirmed": False}])
def test_a_refused_network_boot_leads_to_the_sheet(lack):
    [check] = run_checks(with_facts(GOOD, **lack)).blockers
    assert "`provd host sheet pve3`" in check.advice


def test_the_sheet_warns_against_setting_up_the_network_twice():
    advice = network_advice("20", lacp=True)
    assert "Before Proxmox VE 9.3" in advice
    assert "never both" in advice
