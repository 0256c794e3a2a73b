"""The recovery sheet. No node answers in these tests."""

import pytest
from attrs import evolve

from package.cli.advice import Text, commands_in, problem_of
from package.host_os.config_backup.saved_node import cluster_node as cluster_node
from package.provisioning.manual_install.sheet_files import FILES
from package.web.page_lab import HASH, Page, get, html
from package.web.recovery.made_up import AT, NAS, PROVD, cluster, homelab, node
from provd.cli.recovery.runbook import print_recovery_sheet
from provd.domain.recovery.forecast.result import NodeForecast, Severity
from provd.domain.text.secrets import Secret
from provd.provisioning.manual_install.sheet.sheet import SheetFacts
from provd.recovery.runbook.facts import RunbookNode
from provd.recovery.runbook.sheet import recovery_sheet, without_credentials
from provd.store.admin.self_backup import DestinationKind, Place, put_place
from provd.store.recovery import forecast


def commands(facts):
    found = [line for step in recovery_sheet(facts)["steps"] for line in step["commands"]]
    for line in found:
        assert [problem_of(command) for command in commands_in(Text("sheet.md", 1, line, is_code=True))] == [
            ""
        ]
    return found


def test_three_nodes_get_provd_back_from_a_node_that_survives_it():
    assert commands(cluster(homelab())) == [
        "provd recovery restore 192.168.20.12",
        "provd host rescue NODE --old-system-is-off --wait",
        "provd host sheet NODE",
        "provd host replace NODE --onto ADDRESS --old-system-is-off --wait",
        "provd host guests NODE",
        "provd host return NODE --wait",
    ]


def test_a_node_whose_newer_data_only_provd_protects_stays_off_until_provd_is_back():
    def first_step(*stops):
        [first, *others] = homelab()
        first = evolve(first, scenarios=tuple(evolve(scenario, stops=stops) for scenario in first.scenarios))
        return recovery_sheet(cluster([first, *others]))["steps"][0]["text"]

    assert first_step(PROVD).startswith("Check its power")
    assert "If pve1 has died, pull its plug" in first_step(evolve(PROVD, name="own replica"))


def test_two_nodes_lower_the_votes():
    found = commands(cluster([evolve(forecast, lowers_votes=True) for forecast in homelab()[:2]]))
    assert [line.split()[2] for line in found if "--lower-expected-votes" in line] == ["rescue", "replace"]


def test_a_node_without_a_result_has_its_address_and_changes_no_command():
    facts = cluster([evolve(forecast, lowers_votes=True) for forecast in homelab()[:2]])
    unseen = RunbookNode(NodeForecast(node="pve2", at=AT), SheetFacts(has_settings=False), "192.168.20.12")
    partial = evolve(facts, nodes=[facts.nodes[0], unseen])
    assert commands(partial) == commands(facts)
    assert recovery_sheet(partial)["nodes"][1]["address"] == "192.168.20.12"


def test_the_only_node_needs_a_file_and_has_no_rescue():
    assert commands(cluster(homelab()[:1])) == [
        "provd recovery restore --file FILE",
        "provd host sheet pve1",
        "provd host replace pve1 --onto 192.168.20.11 --all-nodes-are-off --wait",
        "provd host guests pve1",
    ]


def test_one_host_of_a_larger_cluster_is_not_its_only_node():
    facts = evolve(cluster(homelab()[:1]), size=3)
    assert "--all-nodes-are-off" not in str(commands(facts))
    assert "only 1 of the 3 nodes" in recovery_sheet(facts)["warnings"][0]


def test_a_copy_that_dies_with_provd_is_no_way_back():
    facts = cluster(homelab())
    step = recovery_sheet(evolve(facts, copies=facts.copies[:1]))["steps"][1]
    assert "No backup of provd" in step["text"]
    assert not step["commands"]


def test_it_warns_if_the_forecast_doubts_the_copies():
    """Their directory can be on a guest of the same node."""
    assert not recovery_sheet(cluster(homelab()))["warnings"]
    doubted = node("pve1", stops=(evolve(PROVD, severity=Severity.LOSS),))
    assert "may not survive the death of pve1" in recovery_sheet(cluster([doubted]))["warnings"][0]


def test_it_says_what_the_backups_depend_on_and_what_has_none():
    sheet = recovery_sheet(cluster(homelab()))
    lines = {entry["name"]: entry["lines"] for entry in sheet["lists"]}
    assert lines["servers"][0] == "guest 100 (router) on pve1: the gateway, the DNS server, 192.168.20.1"
    assert lines["backups"][1].endswith("needs 120 pbs; can die with pve2; encrypted, so keep its key")
    assert [node["unsaved"] for node in sheet["nodes"]] == ["", "", "VM 112 (photos) (scsi1), VM 113 (test)"]


async def test_each_form_has_the_stored_facts_and_no_secret(cluster_node, capsys):
    parts = cluster_node.parts
    secret = "hunter2"
    parts.proxmox.passwords.configured = Secret(secret)
    cluster_node.files = FILES | {"etc/fstab": f"//nas/a /mnt/a cifs password={secret}", "etc/shadow": HASH}
    await cluster_node.take()
    place = evolve(NAS, location=f"https://me:{secret}@nas/dump?token={secret}")
    result = evolve(homelab()[0], backup_places=(place,), problem=secret)
    await parts.store.write(lambda db: forecast.replace_all(db, [result]))
    copy = Place(name="/mnt/a/provd", kind=DestinationKind.DIRECTORY, taken_at=AT, problem=secret)
    await parts.store.write(lambda db: put_place(db, copy))
    sheet = await (await get(parts, "/api/recovery/sheet")).get_json()
    print_recovery_sheet(sheet)
    for form in (str(sheet), capsys.readouterr().out, Page(await html(parts, "/recovery/sheet")).text):
        text = " ".join(form.split())
        facts = ("10.0.20.3/24", "gateway 10.0.20.1", "DNS 10.0.20.53", "VLAN 20", "WDC WD40EFRX", "WX1")
        for fact in (*facts, "http://127.0.0.1:8080", "https://nas/dump", copy.name, "no current forecast"):
            assert fact in text
        assert secret not in text
        assert HASH not in text


async def test_without_a_cluster_it_names_the_next_step(parts):
    assert "Connect your cluster" in await html(parts, "/recovery/sheet")


@pytest.mark.parametrize(
    ("location", "shown"),
    [
        ("https://me:p@s/s?@nas:8007/a?key=1", "https://nas:8007/a"),
        ("https://nas/a?user=me@home&key=1", "https://home"),
        ("//me:pass@nas/a", "//nas/a"),
        ("root@pam!token=1@pbs:store", "pbs:store"),
        ("//nas/a,password=pass", "//nas/a"),
        ("[fd00::5]:/volume1/@dump", "[fd00::5]:/volume1/@dump"),
    ],
)
def test_a_location_loses_its_credentials(location, shown):
    assert without_credentials(location) == shown
