"""The final check of an answer file: provd's own are valid, and every violated rule is reported."""

import tomllib
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import tomli_w
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.machine.answer_file.answer_rules import check_answer
from deploy.lab.machine.hardware import gpu_node
from provd.baremetal.installer.answer_schema import validation_errors

GOLDEN = Path(__file__).parents[3] / "support/golden"
ANSWERS = sorted(path.name for path in GOLDEN.glob("answer-*.toml"))
TOWER = gpu_node("1c:69:7a:aa:bb:cc", "192.0.2.21")

Edit = Callable[[dict[str, Any]], object]


def golden(name: str = "answer-static.toml") -> dict[str, Any]:
    return tomllib.loads((GOLDEN / name).read_text())


@pytest.mark.parametrize("name", ANSWERS)
def test_golden_answers_are_valid(name: str) -> None:
    """Each for its release."""
    assert validation_errors((GOLDEN / name).read_text(), (9, 2)) == ()


def put(section: str, **values: object) -> Edit:
    """Sets values by key. Underscores in names become hyphens."""
    return lambda answer: answer[section].update(
        {name.replace("_", "-"): value for name, value in values.items()}
    )


def drop(section: str, key: str) -> Edit:
    return lambda answer: answer[section].pop(key)


def zfs(raid: str, *disks: str) -> Edit:
    return lambda answer: answer.update(
        {"disk-setup": {"filesystem": "zfs", "zfs": {"raid": raid}, "disk-list": list(disks)}}
    )


BROKEN: list[tuple[Edit, str]] = [
    (lambda answer: answer.pop("network"), "network: is missing"),
    (lambda answer: answer.pop("first-boot"), "first-boot: is missing"),
    (lambda answer: answer.update(extra={}), "extra: is not a key"),
    (lambda answer: answer.update({"global": 7}), "global: must be a mapping"),
    (put("global", root_password="secret"), "global.root-password: is not a key"),
    (put("global", fqdn="nuc1"), "global.fqdn: must be a full name"),
    (put("global", fqdn="7.lab.example"), "global.fqdn: must be a full name"),
    (put("global", country="AT"), "global.country: is not in its canonical spelling"),
    (put("global", country="uk"), "global.country: 'uk' is not a country code"),
    (put("global", keyboard="us"), "global.keyboard: 'us' is not a keyboard layout"),
    (put("global", timezone="Etc/UTC"), "global.timezone: 'Etc/UTC' is not a time zone"),
    (put("global", mailto="mail@example.invalid"), "global.mailto"),
    (put("global", root_password_hashed="hunter2"), "not a complete crypt(5) hash"),
    (drop("global", "root-password-hashed"), "global.root-password-hashed: is missing"),
    (put("global", root_ssh_keys="ssh-ed25519 AAAA"), "global.root-ssh-keys: must be a list"),
    (put("global", root_ssh_keys=""), "global.root-ssh-keys: must be a list"),
    (put("global", root_ssh_keys=[7]), "global.root-ssh-keys[0]: must be text"),
    (put("global", reboot_on_error="yes"), "global.reboot-on-error: must be true or false"),
    (put("global", reboot_mode="poweroff"), "global.reboot-mode: is not a key"),
    (drop("global", "reboot-on-error"), "global.reboot-on-error: is missing"),
    (put("network", source="static"), "network.source: must be one of from-dhcp, from-answer"),
    (put("network", source="from-dhcp"), "network.cidr: is only for from-answer"),
    (put("network", cidr="192.0.2.21"), "network.cidr: must be an IP address with its prefix length"),
    (put("network", cidr="192.0.2.21/33"), "network.cidr: '192.0.2.21/33' does not appear"),
    (put("network", gateway="198.51.100.1"), "network.gateway: is not in 192.0.2.0/24"),
    (put("network", gateway="fd00::1"), "network.gateway: is not in 192.0.2.0/24"),
    (put("network", gateway="router"), "network.gateway: 'router' is not an IP address"),
    (put("network", dns=["192.0.2.1"]), "network.dns: must be text"),
    (put("network", filter={}), "network.filter: must be a single property"),
    (put("network", filter={"A_B": "x", "C_D": "y"}), "network.filter: must be a single property"),
    (put("network", filter={"ID_NET_NAME_MAC": "enx*"}), "network.filter: has a pattern"),
    (put("network", filter={"lower": "x"}), "network.filter: must be a property of udev"),
    (put("network", interface_name_pinning={}), "network.interface-name-pinning: is not a key"),
    (put("disk-setup", filesystem="ntfs"), "disk-setup.filesystem: must be one of"),
    (put("disk-setup", disk_list=["sda"]), "disk-setup.disk-list[0]: must be a whole path"),
    (put("disk-setup", disk_list=[]), "disk-setup: must have either"),
    (put("disk-setup", disk_list=["/dev/sda", "/dev/sda"]), "names a disk twice"),
    (put("disk-setup", disk_list=["/dev/sda", "/dev/sdb"]), "must name one disk for ext4, not 2"),
    (put("disk-setup", filter={"ID_SERIAL": "x"}), "either disk-list or filter"),
    (drop("disk-setup", "disk-list"), "either disk-list or filter"),
    (put("disk-setup", filter_match="all"), "disk-setup.filter-match: is not a key"),
    (put("disk-setup", zfs={"raid": "raid1"}), "disk-setup.zfs: is not for ext4"),
    (put("disk-setup", lvm={"swapsize": -8}), "disk-setup.lvm.swapsize: must be a size"),
    (put("disk-setup", filesystem="zfs"), "disk-setup.zfs.raid: is missing"),
    (zfs("raidz1", "/dev/sda"), "disk-setup.zfs.raid: must be one of"),
    (zfs("raid1", "/dev/sda"), "must name 2 disks or more for raid1"),
    (zfs("raid10", *(f"/dev/sd{letter}" for letter in "abcde")), "an even number of disks for raid10"),
    (
        put("post-installation-webhook", url="ftp://x/"),
        "webhook.url: must be an http",
    ),
    (put("first-boot", source="from-iso"), "first-boot.source: must be one of from-url"),
    (put("first-boot", ordering="later"), "first-boot.ordering: must be one of"),
    (put("first-boot", url="http://[x/"), "first-boot.url: must be an http or https URL"),
]


@pytest.mark.parametrize(("edit", "words"), BROKEN, ids=[words for _, words in BROKEN])
def test_reports_each_violated_rule(edit: Edit, words: str) -> None:
    """With the key and the valid values. Hashes and passwords are not shown."""
    answer = golden()
    edit(answer)
    found = validation_errors(tomli_w.dumps(answer), (9, 2))
    assert any(words in sentence for sentence in found), found
    assert not any("hunter2" in sentence or "secret" in sentence for sentence in found)


@pytest.mark.parametrize(
    ("edit", "before", "since"),
    [
        (put("global", timezone="America/Coyhaique"), (8, 4), (9, 0)),
        (put("post-installation-webhook", auth_token="x"), (9, 1), (9, 2)),
    ],
)
def test_rejects_keys_of_newer_releases(edit: Edit, before: tuple[int, int], since: tuple[int, int]) -> None:
    """The installer aborts on unknown keys."""
    answer = golden()
    del answer["post-installation-webhook"]["auth-token"]
    edit(answer)
    [sentence] = validation_errors(tomli_w.dumps(answer), before)
    assert f"needs an installer of {since[0]}.{since[1]} or later" in sentence
    assert validation_errors(tomli_w.dumps(answer), since) == ()


def test_rejects_invalid_toml() -> None:
    """The error does not show the text, because it can contain a hash."""
    assert validation_errors("[global", (9, 2)) == ("the answer is not TOML: TOMLDecodeError",)


words = st.text(max_size=12)
values = st.recursive(
    st.one_of(words, st.booleans(), st.integers(), st.floats(), st.dates(), st.just("from-answer")),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(words, inner, max_size=3),
    max_leaves=8,
)


@given(st.data())
def test_random_toml_raises_no_exception(data: st.DataObject) -> None:
    """The result is always a list of errors."""
    answer = golden(data.draw(st.sampled_from(ANSWERS)))
    section = data.draw(st.sampled_from(list(answer)))
    key = data.draw(st.sampled_from(list(answer[section])) | words)
    if data.draw(st.booleans()):
        answer[section] = data.draw(values)
    else:
        answer[section][key] = data.draw(values)
    found = validation_errors(
        tomli_w.dumps(answer), data.draw(st.sampled_from([(8, 4), (9, 0), (9, 1), (9, 2)]))
    )
    assert all(isinstance(sentence, str) and sentence for sentence in found)


@given(st.dictionaries(words, values))
def test_random_documents_raise_no_exception(document: dict[str, Any]) -> None:
    """Missing sections are reported."""
    assert validation_errors(tomli_w.dumps(document), (9, 2))


PLAUSIBLE: list[Edit] = [
    *(put("global", country=word) for word in ("de", "DE", "uk", "gb", "")),
    *(put("global", keyboard=word) for word in ("us", "en-us", "pt-br")),
    *(put("global", fqdn=name) for name in ("a.b", "a..b", "-a.b", "a.b.", "x_y.z", "1.2", "1a.2")),
    *(put("global", mailto=mail) for mail in ("root@localhost", "root", "a@b..c")),
    *(put("network", cidr=cidr) for cidr in ("192.0.2.9/24", "192.0.2.9/255.255.255.0", "fd00::9/64", "x/1")),
    *(put("network", dns=dns) for dns in ("192.0.2.1", "fe80::1%eth0", "::1", "1.1.1.1, 8.8.8.8")),
    *(put("disk-setup", filesystem=name) for name in ("ext4", "xfs", "zfs", "btrfs", "EXT4")),
    *(zfs(raid, *disks) for raid in ("raid0", "RAID0", "raid1") for disks in ([], ["/dev/sda"], ["sda"])),
    *(zfs("raid1", "/dev/sda", "/dev/sdb") for _ in range(3)),
    put("disk-setup", disk_list=["/dev/sda"]),
]


@given(st.lists(st.sampled_from(PLAUSIBLE), max_size=3))
def test_the_simulated_installer_accepts_valid_answers(edits: list[Edit]) -> None:
    """It has its own, independent parser."""
    answer = golden()
    for edit in edits:
        edit(answer)
    text = tomli_w.dumps(answer)
    if not validation_errors(text, (9, 2)):
        check_answer(text, "9.2", TOWER)
