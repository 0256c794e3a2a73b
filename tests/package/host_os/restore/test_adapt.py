"""A system that the owner has installed becomes the node."""

from ipaddress import ip_address, ip_interface

import pytest
import trio
from attrs import evolve

from provd.baremetal.installer.first_boot import manual_install_command
from provd.domain.errors import ProfileFailed
from provd.domain.hosts import Mac, StaticAddress
from provd.host_os.clock import set_clock
from provd.host_os.restore import actions, network
from provd.host_os.restore.nics import PhysicalNic
from provd.provisioning.manual_install.adapt.address import set_address
from provd.provisioning.manual_install.adapt.nics import name_nics, other_names
from provd.provisioning.manual_install.adapt.system import set_name
from provd.system.ssh.ssh_client import Completed
from support.install_plan import PLAN

NODE = evolve(PLAN, hostname="pve3", domain="lab.example", timezone="Europe/Vienna", address=None)
ADDRESS = ip_address("10.9.0.3")
OTHER = StaticAddress(cidr=ip_interface("10.8.0.3/16"), gateway=ip_address("10.8.0.1"), dns=ADDRESS)
NOON = 1_800_000_000


@pytest.fixture
def fresh(new):
    for path, text in {
        "etc/hostname": "pve\n",
        "etc/hosts": "127.0.0.1 localhost\n10.9.0.77 pve.local pve\n::1 ip6-localhost\n",
        "etc/resolv.conf": "search local\nnameserver 10.9.0.1\n",
        "etc/postfix/main.cf": "myhostname=pve.local\nbiff = no\n",
        "etc/pve/nodes/pve/pve-ssl.pem": "former",
        "etc/pve/priv/authorized_keys": "ssh-rsa OWN root@pve\nssh-rsa OTHER root@pve\n",
        "root/.ssh/id_rsa.pub": "ssh-rsa OWN root@pve\n",
        "var/lock/other": "",
    }.items():
        new.put(path, text)
    new.program(
        "pvecm",
        '[ ! -e run/broken ] && own="nodes/$(cat etc/hostname)" && cd etc/pve && mkdir -p "$own" && '
        'ln -sfn "$own" local && echo new >local/pve-ssl.pem',
    )
    new.program("udevadm")
    new.program("date", "cat run/clock")
    new.program("timedatectl", 'case "$1" in show) cat run/synchronized;; *) echo "${2#@}" >run/clock;; esac')
    return new


async def test_a_new_name_is_completed_after_a_failure(fresh):
    broken = fresh.put("run/broken", "")
    with pytest.raises(ProfileFailed):
        await set_name(fresh.run, NODE, ADDRESS)
    broken.unlink()
    assert await set_name(fresh.run, NODE, ADDRESS)
    assert (
        fresh.read("etc/hosts") == "127.0.0.1 localhost\n10.9.0.3 pve3.lab.example pve3\n::1 ip6-localhost\n"
    )
    assert fresh.read("etc/resolv.conf") == "search lab.example\nnameserver 10.9.0.1\n"
    assert fresh.read("etc/postfix/main.cf") == "myhostname=pve3.lab.example\nbiff = no\n"
    assert fresh.read("etc/pve/priv/authorized_keys") == "ssh-rsa OWN root@pve3\nssh-rsa OTHER root@pve\n"
    assert [path.name for path in fresh.root.glob("etc/pve/nodes/*")] == ["pve3"]
    assert (fresh.root / "etc/localtime").readlink().match("zoneinfo/Europe/Vienna")
    (fresh.root / "run/provd-restart-wanted").unlink()
    assert not await set_name(fresh.run, NODE, ADDRESS)
    assert "run/provd-restart-wanted" not in fresh.files()


@pytest.mark.parametrize("path", ["nodes/pve/lxc/100.conf", "corosync.conf"])
async def test_a_system_that_is_in_use_keeps_its_name(fresh, path):
    fresh.put(f"etc/pve/{path}", "")
    before = fresh.files("var/lock")
    with pytest.raises(ProfileFailed, match="cannot get another name"):
        await set_name(fresh.run, NODE, ADDRESS)
    assert fresh.files("var/lock") == before


async def test_a_login_at_the_new_address_outweighs_a_complaint_of_ifreload(fresh):
    fresh.program("ifreload", "echo error: no rt_tables.d; exit 1")
    fresh.program("ifquery")
    await set_address(fresh.run, fresh.run, OTHER)
    assert " address 10.8.0.3/16\n gateway 10.8.0.1\n" in fresh.read("etc/network/interfaces")


async def test_a_login_at_the_former_address_keeps_no_new_one(fresh):
    async def never_arrives(_command, _stdin=b""):
        await trio.lowlevel.checkpoint()
        return Completed(0, "", "")

    before = fresh.read("etc/network/interfaces")
    with pytest.raises(ProfileFailed, match="could not reach"):
        await set_address(fresh.run, never_arrives, OTHER, seconds=2)
    assert fresh.read("etc/network/interfaces") == before


async def test_a_network_without_a_static_address_is_not_tried(fresh):
    fresh.put("etc/network/interfaces", "iface vmbr0 inet dhcp\n")
    with pytest.raises(ProfileFailed, match="static address"):
        await set_address(fresh.run, fresh.run, OTHER)


async def noon():
    return NOON


@pytest.mark.parametrize(
    ("ahead", "synchronized", "left"), [(-86400, "no", 0), (7200, "no", 0), (3, "no", 3), (7200, "yes", 7200)]
)
async def test_a_wrong_clock_is_set(fresh, ahead, synchronized, left):
    fresh.put("run/clock", str(NOON + ahead))
    fresh.put("run/synchronized", synchronized)
    graph = fresh.put("var/lib/rrdcached/db/pve-node-9.0/pve", "")
    await set_clock(fresh.run, noon, may_go_back=True)
    assert int(fresh.read("run/clock")) == NOON + left
    assert graph.exists() is (ahead <= left)


async def test_a_failed_reset_of_the_graphs_is_no_fault_of_the_clock(fresh):
    fresh.put("run/clock", str(NOON + 7200))
    fresh.put("var/lib/rrdcached/db/pve-node-9.0/pve", "")
    fresh.program("systemctl", '[ "$*" != "start rrdcached" ]')
    assert "systemctl status rrdcached" in await set_clock(fresh.run, noon, may_go_back=True)
    assert int(fresh.read("run/clock")) == NOON


async def test_the_clock_of_provd_alone_turns_no_clock_back(fresh):
    fresh.put("run/clock", str(NOON + 7200))
    with pytest.raises(ProfileFailed, match="ahead"):
        await set_clock(fresh.run, noon, may_go_back=False)
    assert int(fresh.read("run/clock")) == NOON + 7200


async def test_the_port_opens_and_the_boot_entry_of_the_old_disk_stays(fresh):
    fresh.program("efibootmgr")
    assert (await fresh.run(manual_install_command(ssh_port=2222))).exit_status == 0
    assert fresh.read("etc/ssh/sshd_config.d/provd-port.conf") == "Port 22\nPort 2222\n"
    assert fresh.calls() == ["systemctl reload-or-restart ssh"]


def pins(**numbers):
    files = network.link_files({f"02:00:00:00:00:0{number}": name for name, number in numbers.items()}, {})
    return {path: file.text for path, file in files.items()}


async def test_each_card_ends_with_one_pin(old, fresh):
    """An added card has got nic0. The pin of nic2 would precede that of wan0."""
    for system, cards, port in (
        (old, {"nic0": 1, "wan0": 2}, "nic0"),
        (fresh, {"nic0": 3, "nic1": 1, "nic2": 2}, "nic1"),
    ):
        for name, number in cards.items():
            system.card(name, number)
        for path, text in pins(**cards).items():
            system.add(path, text)
        system.put(
            "etc/network/interfaces", system.read("etc/network/interfaces").replace("eno1", port), 0o644
        )
    plan = await old.plan()
    await name_nics(fresh.run, plan)
    links = {path: text for path, text in fresh.files().items() if path.endswith(".link")}
    assert links == pins(nic0=1, wan0=2, nic1=3)
    assert "update-initramfs -u -k all" in fresh.calls()
    assert await name_nics(fresh.run, plan) == await actions.restore_network(fresh.run, plan) == ""


@pytest.mark.parametrize(("used", "name"), [((), "nic0"), (("nic0",), "nic0"), (("eno1",), "eno1")])
def test_a_new_node_keeps_its_pins_unless_the_profile_has_other_names(used, name):
    card = PhysicalNic(name="nic0", mac=Mac.parse("02:00:00:00:00:01"), new_name="eno1")
    assert other_names([card], {}, used) == {str(card.mac): name}
