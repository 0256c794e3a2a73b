import json
from ipaddress import ip_address
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.machine.answer_file.answer_keys import INSTALLERS
from deploy.lab.machine.hardware import HOSTILE, gpu_node, hostile, nuc
from deploy.lab.machine.reports import system_information
from provd.baremetal.installer.reports import (
    MAX_REMEMBERED,
    Dmi,
    parse_install_report,
    parse_phone_home,
    parse_system_info,
    real_uuid,
)
from provd.domain.baremetal.hardware import Disk, Link
from provd.domain.disks.recognition import is_called
from provd.domain.errors import BadDocument
from provd.domain.hosts import Mac

MAC = "1c:69:7a:aa:bb:cc"
UUID = "9f1c2b00-5d3a-4c86-9be1-1c697aaabbcc"
HOST_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIYPXYoVsJrVMtWFkxX0HzOaUO2f0yzmYSmBEbpDrmaN"
NUC = nuc(MAC, "192.0.2.21")


def encode(document: object) -> bytes:
    return json.dumps(document).encode()


def install_report(**changes: Any) -> bytes:
    """A webhook request of PVE 9.2."""
    document = {
        "$schema": {"version": "1.2"},
        "debian-version": "13.4",
        "product": {"fullname": "Proxmox VE", "short": "pve", "version": "9.2.1"},
        "iso": {"release": "9.2", "isorelease": "1"},
        "dmi": {"system": {"uuid": UUID.upper()}, "baseboard": {}, "chassis": {}},
        "cpu-info": {"cores": 12, "model": "13th Gen Intel(R) Core(TM) i5-1340P"},
        "filesystem": "zfs (RAID0)",
        "fqdn": "nuc1.lab.example",
        "machine-id": "0123456789abcdef0123456789abcdef",
        "disks": [
            {"size": 500107862016, "is-bootdisk": True, "udev-properties": {"DEVNAME": "/dev/nvme0n1"}}
        ],
        "network-interfaces": [
            {"name": "wlp1", "mac": "1c:69:7a:00:00:01", "udev-properties": {}},
            {"name": "eno1", "mac": MAC, "address": "192.0.2.21/24", "is-management": True},
        ],
        "ssh-public-host-keys": {"ed25519": f"{HOST_KEY} root@nuc1", "rsa": "unknown", "ecdsa": ""},
    }
    return encode(document | changes)


def phone_home(**changes: Any) -> bytes:
    """A request of provd's first-boot script."""
    document = {
        "ip": "192.0.2.21",
        "uuid": UUID.upper(),
        "mac": MAC,
        "hostname": "nuc1",
        "host_keys": [HOST_KEY],
        "reboot_needed": False,
    }
    return encode(document | changes)


@pytest.mark.parametrize("release", INSTALLERS)
def test_reads_the_requests_of_all_releases(release: str) -> None:
    """With or without `$schema`, and in upper or lower case."""
    info = parse_system_info(encode(system_information(NUC, release)))
    assert info.release == tuple(map(int, release.split(".")))
    assert info.product == "pve"
    assert info.links[0] == Link("enp2s0", Mac(MAC))
    assert info.dmi == Dmi(uuid=UUID, serial="G6ANAABBCC", product_name="NUC13ANHi5")


def test_accepts_newer_installers() -> None:
    """Another schema version and unknown keys are no error."""
    document = system_information(NUC, "9.2") | {
        "$schema": {"version": "1.1"},
        "cpus": [1, 2],
        "iso": {"release": "10.0-beta1", "flavour": 1},
    }
    assert parse_system_info(encode(document)).release == (10, 0)


def test_skips_other_network_links() -> None:
    """Links without an Ethernet address do not affect the others."""
    macs = ["00:00:00:00:00:00", "ff:ff:ff:ff:ff:ff", "80:00:02:08:fe:80:00:00", "", None, MAC.upper()]
    links = [{"link": f"l{n}", "mac": mac} for n, mac in enumerate(macs)] + [{"link": "x"}, {}]
    info = parse_system_info(encode(system_information(NUC, "9.2") | {"network_interfaces": links}))
    assert info.links == (Link("l5", Mac(MAC)),)


def test_accepts_hostile_strings() -> None:
    """Vendor and NIC names can have any content."""
    info = parse_system_info(encode(system_information(hostile(NUC), "9.2")))
    assert info.links[-1].name == HOSTILE
    assert info.dmi.product_name == HOSTILE.strip()


@pytest.mark.parametrize("dmi", [None, {}, [], {"system": None}, {"system": {"uuid": 7}}])
def test_accepts_missing_dmi_data(dmi: object) -> None:
    """Also invalid data. The machine is identified by its MACs."""
    info = parse_system_info(encode(system_information(NUC, "9.2") | {"dmi": dmi}))
    assert info.dmi == Dmi(uuid="", serial="", product_name="")


def test_the_identity_of_a_machine() -> None:
    """It does not depend on the release or on upper case, and differs between machines."""
    documents = [system_information(NUC, "8.4"), system_information(NUC, "9.2")]
    documents[1]["dmi"]["system"]["uuid"] = UUID.upper()
    other = system_information(nuc("1c:69:7a:aa:bb:cd", "192.0.2.22"), "9.2")
    first, second, third = (parse_system_info(encode(d)).identity for d in (*documents, other))
    assert first == second != third


@pytest.mark.parametrize(
    "changes",
    [
        {"iso": None},
        {"iso": {"release": "nine"}},
        {"iso": {"release": "٩.٢"}},
        {"product": {}},
        {"network_interfaces": {}},
        {"network_interfaces": ["eno1"]},
    ],
)
def test_rejects_incomplete_requests(changes: dict[str, object]) -> None:
    """Release, product and links are required."""
    with pytest.raises(BadDocument):
        parse_system_info(encode(system_information(NUC, "9.2") | changes))


def test_the_install_report() -> None:
    """Has all data that is used later. Host keys that the installer could not read are skipped."""
    report = parse_install_report(install_report())
    assert report.fqdn == "nuc1.lab.example"
    assert report.host_keys == (HOST_KEY,)
    assert report.management == Link("eno1", Mac(MAC))
    assert report.processor == "13th Gen Intel(R) Core(TM) i5-1340P"
    assert not report.secure_boot
    changed = {"boot-info": {"mode": "efi", "secureboot": True}}
    assert parse_install_report(install_report(**changed)).secure_boot


def test_reads_the_disks_of_the_report() -> None:
    """With every name that a plan can use. Invalid entries are skipped."""
    tower = gpu_node(MAC, "192.0.2.21")
    told: list[Any] = [{"size": 1, "udev-properties": disk.udev} for disk in tower.disks]
    told[0]["udev-properties"] |= {"ID_REVISION": "5B2QGXA7"}
    told[1]["udev-properties"] |= {"ID_WWN_WITH_EXTENSION": "0x5000c500aabbcc00"}
    odd = [7, {}, {"udev-properties": []}, {"udev-properties": {"ID_MODEL": "x"}}]
    nvme, sda, sdb = parse_install_report(install_report(disks=[*odd, *told])).disks
    assert [disk.device for disk in (nvme, sda, sdb)] == ["/dev/nvme0n1", "/dev/sda", "/dev/sdb"]
    assert nvme.described == f"/dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial {tower.disks[0].serial})"
    for name in (
        "/dev/sda",
        f"/dev/disk/by-id/ata-{tower.disks[1].udev['ID_SERIAL']}",
        "/dev/disk/by-id/wwn-0x5000c500aabbcc00",
    ):
        assert [is_called(disk, name) for disk in (nvme, sda, sdb)] == [False, True, False]
    assert nvme.firmware == "5B2QGXA7"
    assert sda.firmware == ""
    assert is_called(nvme, f"/dev/disk/by-id/nvme-{tower.disks[0].udev['ID_WWN']}")
    for nothing in (None, "x", [], {"a": 1}):
        assert parse_install_report(install_report(disks=nothing)).disks == ()


def test_limits_and_sanitizes_stored_hardware() -> None:
    """For any amount of data and any names."""
    many = [{"udev-properties": {"DEVNAME": "/dev/sd\n" * 99, "ID_MODEL": "x" * 999}}] * 999
    disks = parse_install_report(install_report(disks=many)).disks
    assert len(disks) == MAX_REMEMBERED
    assert all(len(text) <= 128 and text.isprintable() for text in (disks[0].device, disks[0].model))
    machine = parse_system_info(encode(system_information(hostile(NUC), "9.2"))).hardware
    assert machine.disks is None
    assert machine.installer == (9, 2)
    assert all(text.isprintable() for text in (machine.product, *(link.name for link in machine.links)))
    assert Disk(device="/dev/sda").described == "/dev/sda"


def test_a_report_without_management_nic() -> None:
    """PVE 9.1 and 9.2 do not mark it if NIC names are pinned."""
    report = parse_install_report(install_report(**{"network-interfaces": [{"name": "nic0", "mac": MAC}]}))
    assert report.management is None


BAD_KEYS = [
    "unknown",
    "",
    None,
    7,
    "ssh-ed25519",
    "ssh-ed25519 AAAA",
    f"{HOST_KEY}\nssh-rsa AAAA",
    "x" * 20_000,
]


def test_unreadable_host_keys_are_skipped() -> None:
    """In the installer's report. The first-boot report needs at least one valid key."""
    keys = dict(enumerate([*BAD_KEYS, HOST_KEY]))
    report = parse_install_report(install_report(**{"ssh-public-host-keys": keys}))
    assert report.host_keys == (HOST_KEY,)
    report = parse_install_report(install_report(**{"ssh-public-host-keys": dict(enumerate(BAD_KEYS))}))
    assert report.host_keys == ()
    assert report.management is not None
    assert parse_phone_home(phone_home(host_keys=[*BAD_KEYS, HOST_KEY])).host_keys == (HOST_KEY,)
    with pytest.raises(BadDocument, match="no SSH host keys"):
        parse_phone_home(phone_home(host_keys=BAD_KEYS))


@pytest.mark.parametrize(
    "changes",
    [
        {"fqdn": None},
        {"ssh-public-host-keys": [HOST_KEY]},
        {"network-interfaces": 3},
    ],
)
def test_rejects_invalid_reports(changes: dict[str, object]) -> None:
    """Without a host, or in another format."""
    with pytest.raises(BadDocument):
        parse_install_report(install_report(**changes))


def test_the_first_boot_report() -> None:
    """A machine is identified by its UUID in lower case."""
    call = parse_phone_home(phone_home())
    assert call.ip == ip_address("192.0.2.21")
    assert call.hardware_id == UUID
    assert call.host_keys == (HOST_KEY,)
    assert call.memory_mib is None


@pytest.mark.parametrize(
    ("said", "known"),
    [(15933, 15933), (None, None), (0, None), (-1, None), (True, None), ("8", None), (2**60, None)],
)
def test_ignores_an_invalid_memory_size(said: object, known: int | None) -> None:
    """The rest of the request is used."""
    assert parse_phone_home(phone_home(memory_mib=said)).memory_mib == known


@pytest.mark.parametrize(
    "uuid",
    [
        "",
        "Default string",
        "Not Settable",
        "00000000-0000-0000-0000-000000000000",
        "FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF",
        "FEFEFEFE-FEFE-FEFE-FEFE-FEFEFEFEFEFE",
        "03000200-0400-0500-0006-000700080009",
    ],
)
def test_ignores_placeholder_uuids(uuid: str) -> None:
    """Thousands of mainboards share them. The MAC identifies the machine."""
    assert real_uuid(uuid) is None
    assert parse_phone_home(phone_home(uuid=uuid)).hardware_id == f"mac-{MAC}"
    with pytest.raises(BadDocument):
        parse_phone_home(phone_home(uuid=uuid, mac=""))


@pytest.mark.parametrize(
    "changes",
    [
        {"ip": ""},
        {"ip": "192.0.2.21/24"},
        {"ip": "0.0.0.0"},
        {"ip": "224.0.0.1"},
        {"ip": "255.255.255.255"},
        {"ip": "::"},
        {"ip": "fe80::1%a\nb"},
        {"ip": 3232235777},
        {"host_keys": []},
        {"host_keys": ["ssh-ed25519"]},
        {"host_keys": HOST_KEY},
        {"uuid": "n" * 1001},
    ],
)
def test_rejects_invalid_first_boot_reports(changes: dict[str, object]) -> None:
    """Address and host keys are required."""
    with pytest.raises(BadDocument):
        parse_phone_home(phone_home(**changes))


DOCUMENTS = [
    (parse_system_info, json.loads(encode(system_information(NUC, "9.2")))),
    (parse_install_report, json.loads(install_report())),
    (parse_phone_home, json.loads(phone_home())),
]


@given(st.data())
def test_random_json_raises_only_bad_document(data: st.DataObject) -> None:
    """With any part of a valid document replaced."""
    parse, document = data.draw(st.sampled_from(DOCUMENTS))
    junk = st.recursive(
        st.none() | st.booleans() | st.integers(-(2**60), 2**70) | st.floats() | st.text(max_size=20),
        lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=5), inner, max_size=3),
        max_leaves=5,
    )
    where = copy = json.loads(json.dumps(document))
    while True:
        key = data.draw(st.sampled_from(sorted(where) if isinstance(where, dict) else range(len(where))))
        inside = where[key]
        if not isinstance(inside, dict | list) or not inside or data.draw(st.booleans()):
            break
        where = inside
    where[key] = data.draw(junk)
    try:
        parse(encode(copy))
    except BadDocument:
        return
