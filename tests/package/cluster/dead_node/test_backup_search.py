"""provd finds each backup of a guest, and takes none of another guest. pve3 is dead."""

import re
import shlex
from unittest.mock import Mock

import pytest
from attrs import evolve
from click.testing import CliRunner

from package.cluster.dead_node.dead_node_lab import NOW, PVESH, SAVED, VM
from package.cluster.dead_node.dead_node_lab import lab as lab
from package.provisioning.preflight.rebuild_facts import cluster
from provd.cli.recovery import guests as guests_cli
from provd.cluster.dead_node import backup_search
from provd.cluster.dead_node.guests import RecoveryReader
from provd.domain.guests.guest_orders import GuestAction, GuestOrder, finding_of
from provd.domain.guests.infrastructure_guests import InfrastructureGuests, InfrastructureRole, Service
from provd.provisioning.preflight.plan import plan_view
from provd.proxmox.read.guest_config import GuestConfig

FOREIGN = SAVED.replace("aaaa", "bbbb")
UID, OTHER_UID = (f"meta: ctime=1,rtime={(NOW - 10 * 3600) * 1000},uid={letter * 20}\n" for letter in "ab")
CARD, OTHER_CARD = (f"net0: name=eth0,hwaddr=BC:24:11:00:00:0{number}\n" for number in (1, 2))


@pytest.fixture
def site(lab):
    for node in lab.nodes.values():
        node.program("perl", "exit 1")
    return lab


def add_directory(site, **options):
    site.storages["saves"] = {"type": "dir", "path": "/mnt/data", "content": "backup", **options}
    site.put("mnt/data/file", "")
    site.answer("storage/saves/contentbackup", [])


@pytest.mark.parametrize(("file_system", "recovery_option"), [("ext4", "unknown"), ("nfs4", "lost")])
async def test_another_node_only_answers_for_a_directory_that_is_really_shared(
    site, file_system, recovery_option
):
    add_directory(site, shared=1)
    site.nodes["pve1"].program("findmnt", f"echo {file_system}")
    found = await site.recovery(VM)
    assert found.recovery_option == recovery_option
    assert ("when it is back" in found.message) == (recovery_option == "unknown")


@pytest.mark.parametrize("was_mounted", [False, True])
async def test_a_backup_in_another_node_is_only_offered_if_that_serves_it(site, was_mounted):
    add_directory(site, shared=1)
    site.backup(1, SAVED, storage="saves")
    mount = Service(role=InfrastructureRole.STORAGE, host="10.0.0.1", node="pve3", path="/mnt/data")
    site.view = evolve(
        site.view, infrastructure_guests=InfrastructureGuests(services=(mount,) if was_mounted else ())
    )
    found = await site.recovery(VM)
    assert bool(found.backup) == was_mounted
    assert ("Only pve1 has it" in found.message) == (not was_mounted)


@pytest.mark.parametrize(("status", "recovery_option"), [(0, "lost"), (32, "unknown")])
async def test_an_unmounted_backup_disk_is_not_an_empty_one(site, status, recovery_option):
    add_directory(site)
    site.view = evolve(site.view, cluster=cluster(3))
    site.has("local-lvm")
    site.put("etc/fstab", "UUID=1 /mnt/data ext4 nofail 0 2\n")
    site.nodes["pve3"].program("mountpoint", f"exit {status}")
    assert (await site.recovery(VM)).recovery_option == recovery_option


@pytest.mark.parametrize("unfit", [FOREIGN, VM, None], ids=["foreign", "without disks", "another key"])
async def test_many_unfit_backups_do_not_hide_a_fit_one(site, unfit):
    site.nodes["pve1"].program("pvesh", PVESH.replace("storage is not online", "wrong key - manifest's key"))
    for hours in range(1, 8):
        site.backup(hours, unfit)
    own = site.backup(96, SAVED)
    found = await site.recovery(VM)
    assert found.backup.volume == own
    assert "likewise 6 more" in found.message


async def test_a_failing_storage_does_not_hide_another_one(site):
    for hours in range(1, 8):
        site.backup(hours, None)
    site.storages["second"] = site.storages["nas"]
    site.backups = []
    own = site.backup(96, SAVED, storage="second")
    assert (await site.recovery(VM)).backup.volume == own


async def test_a_search_that_gives_up_says_so(site, monkeypatch):
    monkeypatch.setattr(backup_search, "UNFIT_READ", 1)
    site.backup(1, FOREIGN)
    own = site.backup(2, SAVED)
    found = await site.recovery(VM)
    assert found.recovery_option == "unknown"
    assert f"{own}, because the search has stopped" in found.message


@pytest.mark.parametrize(
    ("saved", "current", "is_own"),
    [
        pytest.param(UID.replace("ctime=1,", "") + OTHER_CARD, UID + CARD, True, id="new card"),
        pytest.param(CARD, UID + CARD, True, id="backup from before 9.3"),
        pytest.param(UID + CARD, CARD, True, id="an older node has dropped the uid"),
        pytest.param(OTHER_CARD, UID + CARD, False, id="foreign backup from before 9.3"),
        pytest.param(OTHER_UID + CARD, UID + CARD, False, id="created again with the same card"),
        pytest.param(OTHER_UID + OTHER_CARD, UID + CARD, False, id="clones of one template"),
    ],
)
async def test_the_uid_tells_the_backups_of_a_container(site, saved, current, is_own):
    container = "hostname: web\nrootfs: local-lvm:vm-100-disk-0\n"
    site.backup(20, container + saved, "lxc")
    assert bool((await site.recovery(container + current, kind="lxc")).backup) == is_own


async def test_a_vm_with_a_new_uid_keeps_only_its_earlier_backups(site):
    site.backup(1, SAVED + OTHER_UID)
    earlier = site.backup(20, SAVED + OTHER_UID)
    assert (await site.recovery(VM + UID)).backup.volume == earlier


def test_the_first_uid_keeps_the_marks_of_the_owner_valid():
    with_uid = GuestConfig.parse(f"meta: uid={'a' * 20}\t{CARD}")
    assert with_uid.identity == GuestConfig.parse(CARD).identity


@pytest.mark.parametrize(("status", "unsearched"), [(0, []), (32, ["saves"])])
async def test_an_old_backup_does_not_hide_an_unmounted_disk(site, status, unsearched):
    add_directory(site)
    site.view = evolve(site.view, cluster=cluster(3))
    site.has("local-lvm")
    old = site.backup(900, SAVED)
    site.put("etc/fstab", "UUID=1 /mnt/data ext4 nofail 0 2\n")
    site.nodes["pve3"].program("mountpoint", f"exit {status}")
    found = await site.recovery(VM)
    assert found.backup.volume == old
    assert found.guest.unsearched == unsearched


async def test_a_rescue_names_the_unmounted_disk_of_a_survivor(site):
    add_directory(site, nodes="pve2")
    site.backup(900, SAVED)
    site.put("etc/fstab", "UUID=1 /mnt/data ext4 nofail 0 2\n")
    site.nodes["pve2"].program("mountpoint", "exit 32")
    await site.recovery(VM)
    assert (await look_again(site, is_rescue=True)).guest.unsearched == ["saves of pve2"]


async def look_again(site, backup="", *, is_rescue=False):
    [guest], reader = await RecoveryReader.open(site.run, site.view, "pve3", [100])
    return await evolve(reader, is_rescue=is_rescue).recovery(guest, backup)


async def with_new_uid(site, saved_card=CARD):
    """Return the only backup of a container, which has another uid, and the container's fate."""
    container = "hostname: web\nrootfs: local-lvm:vm-100-disk-0\n"
    site.has("local-lvm")
    backup = site.backup(20, container + OTHER_UID + saved_card, "lxc")
    return backup, await site.recovery(container + UID + CARD, kind="lxc")


async def test_the_advised_command_chooses_a_backup_with_another_uid(site, monkeypatch):
    site.view = evolve(site.view, cluster=cluster(3))
    backup, found = await with_new_uid(site)
    [words] = re.findall(r"`provd host guests (.*?)`", found.message)
    task = {"vmid": 100, "label": "CT 100 (web)", "message": found.message, "backup": None}
    client = Mock(**{"host.return_value": {"id": 1, "operation_id": None}})
    client.post.return_value = {
        "guests": [task | {"came_without": [], "replica_lacks": [], "backup_lacks": []}]
    }
    client.request.return_value = plan_view([], "")
    monkeypatch.setattr("provd.cli.confirmation.finish", Mock())
    result = CliRunner().invoke(guests_cli.guests, [*shlex.split(words), "-y"], obj=client)
    assert result.exit_code == 0, result.output
    [sent] = client.request.call_args.args[2]["guests"]
    order = GuestOrder(**sent | {"action": GuestAction(sent["action"])})
    assert finding_of(found).accepts(order.action, order.backup)
    assert not finding_of(found).accepts(order.action)
    assert (await look_again(site, order.backup)).backup.volume == backup

    site.has("local-lvm", "vm-100-disk-0")
    assert not finding_of(await look_again(site)).accepts(order.action, order.backup)


async def test_a_rescue_can_choose_a_backup_with_another_uid(site):
    backup, found = await with_new_uid(site)
    assert f"`provd host rescue pve3 --backup 100={backup}`" in found.message
    assert not finding_of(found).accepts(GuestAction.RESTORE, backup)
    assert (await look_again(site, backup, is_rescue=True)).guest.backup.volume == backup


async def test_the_backup_of_another_guest_cannot_be_chosen(site):
    backup, found = await with_new_uid(site, OTHER_CARD)
    assert "--backup" not in found.message
    assert (await look_again(site, backup)).guest.backup is None
