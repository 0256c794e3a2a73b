import tomllib
from ipaddress import ip_address, ip_interface
from pathlib import Path
from typing import Any

import pytest
from attrs import evolve
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.machine.answer_file.answer_rules import InstallOrder, check_answer
from deploy.lab.machine.errors import InstallerRefused
from deploy.lab.machine.hardware import Hardware, gpu_node, hostile, nuc
from provd.baremetal.installer.answer import build_answer, management_mac
from provd.baremetal.installer.reports import Dmi, SystemInfo
from provd.domain.baremetal.hardware import Link
from provd.domain.errors import CannotInstall
from provd.domain.hosts import Mac, StaticAddress
from provd.domain.provisioning.install_plan import RAIDS, InstallPlan
from provd.domain.text.secrets import Secret
from support.install_plan import HASH, PLAN

GOLDEN = Path(__file__).parents[3] / "support/golden"
MAC = Mac("1c:69:7a:aa:bb:cc")
WEBHOOK = "http://192.0.2.5:8080/api/hosts/1/installed"
FIRST_BOOT = "http://192.0.2.5:8080/api/hosts/1/first-boot-script?token=abc"
TOWER = gpu_node(str(MAC), "192.0.2.21")
RELEASES = ["8.4", "9.0", "9.1", "9.2"]

STATIC = StaticAddress(
    cidr=ip_interface("192.0.2.21/24"), gateway=ip_address("192.0.2.1"), dns=ip_address("192.0.2.53")
)


def seen(hardware: Hardware = TOWER, release: str = "9.2", product: str = "pve") -> SystemInfo:
    """The hardware report of the machine."""
    major, minor = release.split(".")
    return SystemInfo(
        release=(int(major), int(minor)),
        product=product,
        links=tuple(Link(nic.name, Mac(nic.mac)) for nic in hardware.nics),
        dmi=Dmi(uuid="", serial="", product_name=""),
    )


def build(plan: InstallPlan, machine: SystemInfo, boot_mac: Mac = MAC) -> str:
    return build_answer(
        plan,
        machine,
        boot_mac=boot_mac,
        webhook_url=WEBHOOK,
        webhook_token=Secret("abc"),
        first_boot_url=FIRST_BOOT,
    )


def accepted(plan: InstallPlan, release: str = "9.2", hardware: Hardware = TOWER) -> InstallOrder:
    """What the installer of this release does with the answer file."""
    return check_answer(build(plan, seen(hardware, release)), release, hardware)


PLANS = {
    "dhcp": PLAN,
    "static": evolve(
        PLAN, address=STATIC, management_nic="enp3s0", root_ssh_keys=("ssh-ed25519 AAAA a", "ssh-rsa BB b")
    ),
    "zfs-mirror": evolve(
        PLAN, address=STATIC, filesystem="zfs", raid="raid1", disks=("/dev/sda", "/dev/sdb")
    ),
    "disk-by-id": evolve(
        PLAN, filesystem="xfs", disks=("/dev/disk/by-id/ata-ST4000VN006_3CW104_ZW60AABBCC",)
    ),
}


@pytest.mark.parametrize("name", PLANS)
def test_golden_answers(name: str) -> None:
    """Exact text, so that every change is visible in a review."""
    assert build(PLANS[name], seen()) == (GOLDEN / f"answer-{name}.toml").read_text()


@pytest.mark.parametrize("release", RELEASES)
@pytest.mark.parametrize("name", PLANS)
def test_all_releases_accept_the_answer(name: str, release: str) -> None:
    """The simulated installer of each release selects the disks and NIC of the plan."""
    plan = PLANS[name]
    order = accepted(plan, release)
    assert order.fqdn == "nuc1.lab.example"
    assert order.reboot_on_error
    assert order.root_password_hashed == HASH
    assert order.root_ssh_keys == plan.root_ssh_keys
    assert order.filesystem == plan.filesystem
    assert order.raid == plan.raid
    if plan.disks[0].startswith("/dev/disk"):
        assert [disk.name for disk in order.disks] == ["sda"]
    else:
        assert tuple(disk.device for disk in order.disks) == plan.disks
    assert order.webhook is not None
    if release == "9.2":
        assert order.webhook.url == WEBHOOK
        assert order.webhook.auth_token == "abc"
    else:
        assert order.webhook.url == f"{WEBHOOK}?token=abc"
        assert order.webhook.auth_token is None
    assert order.first_boot is not None
    assert order.first_boot.url == FIRST_BOOT
    assert order.first_boot.ordering == "fully-up"


@pytest.mark.parametrize(
    ("filesystem", "raid"), [(name, raid) for name, levels in RAIDS.items() for raid in levels or [None]]
)
def test_every_file_system_is_accepted(filesystem: str, raid: str | None) -> None:
    """Each RAID level, with enough disks."""
    count = RAIDS[filesystem][raid] if raid else 1
    data = TOWER.disks[1]
    disks = tuple(evolve(data, name=f"sd{letter}") for letter in "abcdefgh"[:count])
    plan = evolve(PLAN, filesystem=filesystem, raid=raid, disks=tuple(disk.device for disk in disks))
    order = accepted(plan, hardware=evolve(TOWER, disks=disks))
    assert order.raid == raid
    assert len(order.disks) == count


@pytest.mark.parametrize("nic", [0, 1])
def test_a_static_address_selects_the_nic(nic: int) -> None:
    """By name, or by the registered MAC."""
    wanted = TOWER.nics[nic]
    by_name = accepted(evolve(PLAN, address=STATIC, management_nic=wanted.name))
    assert by_name.network.nic == wanted
    boot = Mac(wanted.mac)
    answer = build(evolve(PLAN, address=STATIC), seen(), boot)
    assert check_answer(answer, "9.2", TOWER).network.nic == wanted
    assert management_mac(evolve(PLAN, management_nic=wanted.name), seen(), MAC) == boot
    assert management_mac(PLAN, seen(), boot) == boot


@pytest.mark.parametrize("release", RELEASES)
@pytest.mark.parametrize("address", [None, STATIC])
@pytest.mark.parametrize("nic", [None, "enp2s0", "enp3s0"])
def test_every_nic_keeps_its_name(release: str, address: StaticAddress | None, nic: str | None) -> None:
    """Bridges and storage networks refer to these names."""
    order = accepted(evolve(PLAN, address=address, management_nic=nic), release)
    assert [order.network.pins.get(nic.mac, nic.name) for nic in TOWER.nics] == ["enp2s0", "enp3s0"]


@pytest.mark.parametrize("release", ["8.2", "8.3", "7.4"])
def test_rejects_old_installers(release: str) -> None:
    """Before 8.4. The error says what to do."""
    with pytest.raises(CannotInstall, match=r"8\.4 or later"):
        build(PLAN, seen(release=release))


def test_rejects_other_products() -> None:
    """Such as the installer of Proxmox Backup Server."""
    with pytest.raises(CannotInstall, match="pbs"):
        build(PLAN, seen(product="pbs"))


@pytest.mark.parametrize("address", [None, STATIC])
def test_the_error_for_a_missing_nic_lists_the_available_ones(address: StaticAddress | None) -> None:
    """Names of links are sanitized."""
    machine = seen(hostile(TOWER))
    with pytest.raises(
        CannotInstall, match=r"no management NIC eno9, only .*enp2s0 \(1c:69:7a:aa:bb:cc\), enp3s0"
    ) as caught:
        build(evolve(PLAN, management_nic="eno9", address=address), machine)
    assert str(caught.value).isprintable()
    with pytest.raises(CannotInstall, match="no management NIC 02:00:00:00:00:01"):
        build(evolve(PLAN, address=address), machine, Mac("02:00:00:00:00:01"))
    with pytest.raises(CannotInstall, match="only none"):
        build(PLAN, evolve(machine, links=()))


def test_rejects_invalid_plans() -> None:
    """The plan is checked again before the answer file is built."""
    with pytest.raises(CannotInstall, match="exactly one disk"):
        build(evolve(PLAN, disks=("/dev/sda", "/dev/sdb")), seen())


def test_a_missing_disk_stops_the_installer() -> None:
    """A full path never matches another disk."""
    with pytest.raises(InstallerRefused, match="no disk of this machine"):
        accepted(evolve(PLAN, disks=("/dev/sdz",)), hardware=nuc(str(MAC), "192.0.2.21"))


ANYTHING = st.text(st.characters(exclude_categories=["Cs"]))
HOSTILE_TEXT = ANYTHING | st.sampled_from(
    ['"\n[disk-setup]\ndisk-list = ["sda"]\n', "'''", '"""', "\\", "\r\n", "\0", "a]\nb = 1"]
)


@given(
    st.fixed_dictionaries(dict.fromkeys(("country", "keyboard", "timezone", "mailto"), HOSTILE_TEXT)),
    st.lists(HOSTILE_TEXT, max_size=3),
    HOSTILE_TEXT,
)
def test_values_cannot_change_the_structure(words: dict[str, Any], keys: list[str], url: str) -> None:
    """For any text, the answer file has the same keys, and the values are unchanged."""
    plan = evolve(PLAN, **words, root_ssh_keys=tuple(keys), root_password_hash=Secret(url))
    answer = tomllib.loads(
        build_answer(
            plan,
            seen(),
            boot_mac=MAC,
            webhook_url=url,
            webhook_token=Secret(url),
            first_boot_url=FIRST_BOOT,
        )
    )
    assert answer == {
        "global": {
            "fqdn": "nuc1.lab.example",
            **words,
            "root-password-hashed": url,
            "reboot-on-error": True,
            **({"root-ssh-keys": keys} if keys else {}),
        },
        "network": {"source": "from-dhcp"},
        "disk-setup": {"filesystem": "ext4", "disk-list": ["/dev/nvme0n1"]},
        "post-installation-webhook": {"url": url, "auth-token": url},
        "first-boot": {"source": "from-url", "ordering": "fully-up", "url": FIRST_BOOT},
    }
