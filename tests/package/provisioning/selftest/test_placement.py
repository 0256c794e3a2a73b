"""Where the machine of a test runs. The real script reads nodes that are directories."""

import json
import subprocess
from ipaddress import IPv4Network

import pytest
from attrs import evolve

from deploy.lab.machine.kernel_view import SECURE_BOOT
from deploy.lab.machine.root_directory import write_file
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.host_os.apt.replies import named_facts
from provd.provisioning.selftest.node import StorageSpace, offer_command, parse_offer
from provd.provisioning.selftest.placement import CandidateNode, VmNeeds, best_placement, place_on
from provd.proxmox.read.node.firmware import FirmwareState
from provd.system.ssh.ssh_client import Completed

GIB = 1 << 30
NEEDS = VmNeeds(memory=8 * GIB, disks=32 * GIB, subnet=IPv4Network("192.0.2.0/24"))
VLANS = "VLAN Dev name    | VLAN ID\nName-Type: VLAN_NAME_TYPE_RAW_PLUS_VID_NO_PAD\n"


def storage(name, free, **more):
    row = {"type": "storage", "node": "pve1", "status": "available", "content": "rootdir,images"}
    return row | {"storage": name, "maxdisk": 900 * GIB, "disk": (900 - free) * GIB} | more


@pytest.fixture
def node(tmp_path):
    def read(on="vmbr0", bridges=(("vmbr0", 0),), vlans="", ovs="", storages=None, files=()):
        rows = json.dumps([storage("local-lvm", 100)]) if storages is None else storages
        programs = {
            "ip": f"echo '1: lo inet 127.0.0.1/8'; echo '4: {on}    inet 192.0.2.11/24 scope global {on}'",
            "pvesh": f"echo '{rows}'",
            "uname": "echo x86_64",
            "ovs-vsctl": f"printf '{ovs}'",
        }
        for name, text in programs.items():
            write_file(tmp_path / "bin" / name, f"#!/bin/sh\n{text}\n")
            (tmp_path / "bin" / name).chmod(0o755)
        for name, aware in bridges:
            write_file(tmp_path / f"sys/class/net/{name}/bridge/vlan_filtering", f"{aware}\n")
        for name, text in {"dev/kvm": "", "proc/net/vlan/config": VLANS + vlans, **dict(files)}.items():
            write_file(tmp_path / name, text)
        environ = {"PROVD_ROOT": str(tmp_path), "PATH": f"{tmp_path}/bin:/usr/bin:/bin"}
        done = subprocess.run(["sh", "-c", offer_command()], env=environ, capture_output=True, text=True)
        reply = Completed(exit_status=done.returncode, stdout=done.stdout, stderr=done.stderr)
        offer = parse_offer(named_facts(reply), "pve1")
        return CandidateNode(name="pve1", address="192.0.2.11", offer=offer, memory=20 * GIB)

    return read


def outcome(candidate, **needs):
    placement = place_on(candidate, evolve(NEEDS, **needs))
    others = {check.name: str(check.result) for check in placement.checks if check.result != "ok"}
    return placement.place and placement.place.network, others


@pytest.mark.parametrize(
    ("network", "needs", "expected"),
    [
        ({}, {}, ("vmbr0", {})),
        ({}, {"subnet": None}, ("vmbr0", {})),
        (
            {"on": "vlan10", "bridges": [("vmbr0", 1)], "vlans": "vlan10   | 10  | vmbr0\n"},
            {},
            ("vmbr0, VLAN 10", {}),
        ),
        # A tagged port would take these two addresses from the node.
        ({"on": "vmbr0.10", "vlans": "vmbr0.10       | 10  | vmbr0\n"}, {}, (None, {"bridge": "blocked"})),
        ({"on": "eno1.10", "vlans": "eno1.10        | 10  | eno1\n"}, {}, (None, {"bridge": "blocked"})),
        ({}, {"bridge": "vmbr0", "vlan": 10}, (None, {"bridge": "blocked"})),
        ({}, {"subnet": IPv4Network("198.51.100.0/24")}, (None, {"bridge": "blocked"})),
        ({}, {"bridge": "vmbr9"}, (None, {"bridge": "blocked"})),
        (
            {"on": "mgmt", "ovs": "vmbr1\\n"},
            {"bridge": "vmbr1", "vlan": 7},
            ("vmbr1, VLAN 7", {"bridge": "warning"}),
        ),
    ],
)
def test_the_bridge_is_in_the_network_of_provd(node, network, needs, expected):
    assert outcome(node(**network), **needs) == expected


def test_only_active_storages_for_disk_images_count(node):
    rows = [
        storage("local", 800, content="iso,backup"),
        storage("containers", 800, content="ct-vol"),
        storage("down", 800, status="unknown"),
        storage("other", 800, node="pve2"),
        storage("san", 800, plugintype="iscsi"),
        storage("nas", 700, shared=1),
        storage("small", 35),
        storage("local-zfs", 50, content="vm-vol"),
    ]
    found = node(storages=json.dumps(rows))
    assert [storage.name for storage in found.offer.storages] == ["nas", "small", "local-zfs"]
    assert place_on(found, NEEDS).place.storage == "local-zfs"
    assert place_on(found, evolve(NEEDS, disks=64 * GIB)).place.storage == "nas"
    for name in ("small", "local"):
        assert outcome(found, storage=name) == (None, {"storage": "blocked"})


def test_an_unreadable_list_of_storages_is_an_error(node):
    with pytest.raises(ClusterFailed):
        node(storages="ipcc_send_rec failed")


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({}, FirmwareState.BIOS),
        ({SECURE_BOOT: "\6\0\0\0\1"}, FirmwareState.SECURE_BOOT),
        ({SECURE_BOOT: "\6\0\0\0\0"}, FirmwareState.UEFI),
        ({"sys/firmware/efi/efivars/BootOrder": ""}, FirmwareState.UEFI),
        ({"sys/firmware/efi/systab": ""}, None),
        ({SECURE_BOOT: ""}, None),
    ],
)
def test_the_firmware_mode_is_read_or_unknown(node, files, expected):
    assert node(files=files).offer.firmware == expected


def test_the_best_node_has_no_objection_and_the_most_memory(node):
    good = node()
    large = evolve(good, memory=99 * GIB)
    unfit = {
        "node": [
            evolve(large, busy="is offline"),
            evolve(large, offer=NoAnswer("refused")),
            evolve(large, offer=evolve(good.offer, has_kvm=False)),
            evolve(large, offer=evolve(good.offer, processor="aarch64")),
        ],
        "memory": [evolve(good, memory=7 * GIB), evolve(good, memory=NoAnswer("no response"))],
        "storage": [evolve(large, offer=evolve(good.offer, storages=[StorageSpace("local", GIB)]))],
    }
    for name, candidates in unfit.items():
        for candidate in candidates:
            assert outcome(candidate)[0] is None
            assert list(outcome(candidate)[1]) == [name]
    others = [candidate for candidates in unfit.values() for candidate in candidates]
    assert best_placement([*others, good, evolve(good, name="pve2", memory=30 * GIB)], NEEDS).node == "pve2"
