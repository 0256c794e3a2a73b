"""What the new system gets, and what the comparison says about it."""

import json
import re
from ipaddress import ip_address

import pytest

from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.profile import Profile
from provd.domain.provisioning.restore import Restore
from provd.host_os.kernel_arguments import PROFILE_FILE
from provd.host_os.network import NETWORK_IN_USE
from provd.host_os.restore import actions


def notable(items):
    return [str(item) for item in items if not item.is_usual]


async def test_files_of_the_old_installation_stay_behind(old, new):
    for path in (
        "etc/machine-id",
        "etc/ssh/ssh_host_rsa_key",
        "etc/corosync/authkey",
        "etc/kernel/proxmox-boot-uuids",
    ):
        old.put(path, "former\n")
    old.put("etc/fstab", "UUID=former / ext4 defaults 0 1\n")
    old.put("etc/shadow", "root:former:1:0:99999:7:::\n")
    old.put("proc/cmdline", "root=UUID=former resume=UUID=former nosmt\n")
    old.put("root/.ssh/authorized_keys2", 'expiry-time="1" former\nssh-ed25519 operator\n')
    new.put("root/.ssh/authorized_keys2", 'expiry-time="2" temporary\n')
    await new.restore(await old.plan())
    assert [path for path, text in new.files().items() if "former" in text] == []
    assert new.read("root/.ssh/authorized_keys2") == 'expiry-time="2" temporary\nssh-ed25519 operator\n'


async def test_a_new_release_keeps_its_own_changes_and_sources(install, new):
    old = install("old", "bookworm")
    old.add(
        "etc/apt/sources.list", "deb http://download.proxmox.com/debian/pve bookworm pve-no-subscription\n"
    )
    for name, default in (("etc/same.conf", "1\n"), ("etc/newer.conf", "2\n")):
        old.conffile(name, "1\n")
        old.add(name, "mine\n")
        new.conffile(name, default)
    plan = await old.plan()
    await new.restore(plan)
    assert new.read("etc/same.conf") == new.read("etc/newer.conf.dpkg-old") == "1\nmine\n"
    assert new.read("etc/newer.conf") == "2\n"
    assert "bookworm" not in str(new.files())
    assert await new.differences(plan) == {"files to merge with their .dpkg-old": ["/etc/newer.conf"]}


async def test_a_user_keeps_groups_and_password_but_takes_no_number_from_another(old, new):
    old.add("etc/passwd", "admin:x:1000:1000::/home/admin:/bin/sh\nexporter:x:999:999::/:/bin/false\n")
    old.add("etc/shadow", "admin:hash:1:0:99999:7:::\n")
    old.put("etc/group", "root:x:0:\nsudo:x:27:admin\nadmin:x:1000:\nexporter:x:999:\n")
    old.put("home/admin/notes", "private").parent.chmod(0o700)
    new.add("etc/passwd", "frr:x:999:999::/:/bin/false\n")
    new.add("etc/group", "frr:x:999:\n")
    await new.restore(await old.plan())
    assert "admin:x:1000:1000::/home/admin:/bin/sh\nexporter:x:998:998:" in new.read("etc/passwd")
    assert "sudo:x:27:admin\n" in new.read("etc/group")
    assert "admin:hash:" in new.read("etc/shadow")
    assert (new.root / "home/admin").stat().st_mode & 0o777 == 0o700


async def test_two_cards_swap_their_names_and_a_new_address_stays(old, new):
    for number in (1, 2):
        old.card(f"eno{number}", number)
        new.card(f"eno{number}", 3 - number)
    old.add(
        "etc/systemd/network/10-wol.link", "[Match]\nMACAddress=02:00:00:00:00:02\n[Link]\nNamePolicy=path\n"
    )
    old.add("etc/hosts", "10.9.0.30 nas\n")
    for path in ("etc/network/interfaces", "etc/hosts"):
        new.put(path, new.read(path).replace("10.9.0.3", "10.9.0.7").replace("eno1", "eno2"), 0o644)
    plan = await old.plan()
    await new.restore(plan)
    assert new.read("sys/class/net/eno1/address") == "02:00:00:00:00:01\n"
    assert ":01\n" in new.read("usr/local/lib/systemd/network/50-pmx-eno1.link")
    assert new.read("etc/systemd/network/10-wol.link").endswith("[Link]\nName=eno2\n")
    assert new.read("etc/network/interfaces") == old.read("etc/network/interfaces").replace(".3/", ".7/")
    assert new.read("etc/hosts").endswith("localhost\n10.9.0.7 pve3.lab.example pve3\n10.9.0.30 nas\n")
    assert await new.differences(plan) == {}


async def test_a_rejected_network_leaves_no_included_file(old, new):
    old.add("etc/network/interfaces", "source interfaces.d/*\n")
    old.add("etc/network/interfaces.d/mesh", "iface eno2 inet static\n address 10.1.0.1/30\n")
    new.program("ifreload", "echo error: no way; exit 1")
    plan = await old.plan()
    with pytest.raises(ProfileFailed, match="no way"):
        await actions.restore_network(new.run, plan)
    assert await new.differences(plan) == {
        "files": ["/etc/network/interfaces", "/etc/network/interfaces.d/mesh"]
    }


async def test_settings_that_sshd_rejects_are_taken_back(old, new):
    old.add("etc/ssh/sshd_config", "Obsolete yes\n")
    new.add("etc/ssh/sshd_config", "Port 22\n")
    new.program("sshd", "exit 255")
    with pytest.raises(ProfileFailed, match="sshd rejects"):
        await new.restore(await old.plan())
    assert new.read("etc/ssh/sshd_config") == "Port 22\n"


@pytest.mark.parametrize(
    ("line", "stays"), [("Port 2222", False), ("Port 22220", True), ("#Port 2222", True)]
)
async def test_the_ports_of_the_first_boot_go_only_if_provd_keeps_its_own(old, new, line, stays):
    own = "etc/ssh/sshd_config.d/provd-port.conf"
    old.add("etc/ssh/sshd_config.d/port.conf", f"{line}\n")
    new.add(own, "Port 22\nPort 2222\n")
    new.program("sshd", "exit 0")
    await new.restore(await old.plan())
    assert (new.root / own).exists() == stays


async def test_the_profile_wins_where_it_names_something(old, new):
    old.add("etc/resolv.conf", "nameserver 10.9.0.53\n")
    old.add("proc/cmdline", "nosmt\n")
    old.add(PROFILE_FILE, '# Profile in provd: nosmt\nGRUB_CMDLINE_LINUX_DEFAULT="$X nosmt"\n')
    profile = Profile(dns=(ip_address("10.9.0.54"),), kernel_arguments=())
    assert await new.restore(await old.plan(profile=profile)) == ""
    assert notable((await old.forecast(profile=profile)).lost) == ["Kernel arguments: nosmt"]


async def test_compares_contents_and_what_runs(old, new):
    old.add("etc/subuid", "root:1000:1\n")
    old.add("etc/fstab", "nas:/media /mnt/media nfs ro\n")
    old.add("etc/systemd/system/multi-user.target.wants/ups.service", "[Service]\n")
    old.add("sys/class/net/vmbr0/address", "")
    old.program("findmnt", "echo /mnt/media nas:/media")
    old.program("pvesm", "echo tank zfspool active; echo usb dir inactive")
    old.program("systemctl", '[ "$1" != list-units ] || echo ups.service loaded active running')
    old.program("ip", "echo '2: vmbr0 inet 10.9.0.3/24'")
    new.program("corosync-cfgtool", r"printf 'LINK ID 1 udp\n\tnodeid:   2:\tdisconnected\n'")
    plan = await old.plan()
    await new.restore(plan)
    new.add("etc/subuid", "root:2000:1\n")
    assert await new.differences(plan) == {
        "corosync links": ["link 1 to node 2"],
        "storages": ["tank"],
        "interfaces": ["vmbr0"],
        "addresses": ["10.9.0.3"],
        "mounts": ["/mnt/media"],
        "units": ["ups.service"],
        "files": ["/etc/subuid"],
    }


async def test_a_data_disk_is_mounted_by_uuid_and_its_files_are_left_alone(old, new):
    system_disk = {"children": [{"path": "/dev/sda3"}, {"path": "/dev/sda4", "uuid": "A"}]}
    disks = json.dumps({"blockdevices": [system_disk, {"path": "/dev/sdb1", "uuid": "B"}]})
    old.program("lsblk", f"echo '{disks}'")
    old.program("findmnt", "echo / /dev/sda3; echo /home /dev/sdb1")
    old.add("etc/fstab", "/dev/sdb1 /home ext4 noatime 0 2\nUUID=A /extra ext4 defaults 0 2\n")
    old.add("home/admin/notes", "on the data disk")
    assert await new.restore(await old.plan()) == "/home"
    assert new.read("etc/fstab").endswith(" 0 1\nUUID=B /home ext4 noatime,nofail 0 2\n")
    assert notable((await old.forecast()).lost) == ["Mounts, because it is on the system disk: /extra"]


async def test_a_zfs_key_comes_back_through_links(old, new):
    key = bytes(range(256))
    old.put("srv/real/tank key", "", 0o600).write_bytes(key)
    (old.root / "srv/real/current").symlink_to("tank key")
    (old.root / "etc/keys").symlink_to("../srv/real")
    old.program("zfs", r"printf 'tank\tfile:///etc/keys/current\n'")
    await new.restore(await old.plan(Restore.ESSENTIALS))
    assert (new.root / "etc/keys/current").read_bytes() == key
    assert (new.root / "etc/keys/current").stat().st_mode & 0o777 == 0o600


async def test_losses_have_sizes_and_those_that_guests_need_are_marked(old):
    old.add("etc/pve/storage.cfg", "dir: own\n\tpath /backup\n")
    old.add("etc/pve/local/lxc/100.conf", "mp0: /srv/photos,mp=/a\nhookscript: own:snippets/hook\n")
    for path in (
        "var/lib/vz/template/iso/a.iso",
        "backup/dump/vzdump-1",
        "backup/snippets/hook",
        "srv/photos/1",
    ):
        old.add(path, "x" * 2048)
    assert {str(item): item.breaks for item in (await old.forecast()).lost if not item.is_usual} == {
        "ISO images (2 KiB): /var/lib/vz/template/iso/a.iso": False,
        "Backups (2 KiB): /backup/dump/vzdump-1": True,
        "Data that containers mount (2 KiB): /srv/photos/1": True,
    }
    assert "snippets" in [item.title for item in (await old.forecast(Restore.CLEAN)).lost if item.breaks]


@pytest.mark.parametrize("difference", ["file", "name of a NIC"])
async def test_a_network_that_the_cluster_needs_stays_as_it_is(old, new, difference):
    old.card("eno1", 1)
    new.card("eno1" if difference == "file" else "enp1s0", 1)
    if difference == "file":
        old.add("etc/network/interfaces", " mtu 9000\n")
    plan = await old.plan()
    before = new.files("run")
    with pytest.raises(ProfileFailed, match=re.escape(NETWORK_IN_USE)):
        await actions.check_network(new.run, plan)
    assert new.files("run") == before
    assert not [call for call in new.calls() if call.startswith("ifreload")]
    await actions.restore_network(new.run, plan)
    assert await actions.check_network(new.run, plan) == ""
