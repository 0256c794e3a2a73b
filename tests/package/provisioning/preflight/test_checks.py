"""Preflight: the result of each check, and that unknown facts never count as OK."""

from datetime import UTC, timedelta
from ipaddress import ip_address, ip_interface
from typing import Any

import pytest
from attrs import evolve, fields
from hypothesis import given
from hypothesis import strategies as st

from package.provisioning.preflight.rebuild_facts import (
    BLOCKED,
    CONTENTS,
    GB,
    GOOD,
    HARDWARE,
    HERE,
    JOB,
    NO_KEY,
    NOW,
    OK,
    OTHERS,
    PINNED,
    STATIC,
    SURVEY,
    UNKNOWN,
    WARNING,
    cluster,
    found,
    guest,
    host,
    lab,
    moving,
    nodes,
    options,
    seen,
    with_facts,
    with_network,
)
from provd.cluster.join.rules import obstacle
from provd.cluster.ok_to_stop.facts import Credentials
from provd.cluster.ok_to_stop.replies import Votes
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.checks import Result
from provd.domain.cluster.cluster import (
    Certificate,
    Cluster,
    Guest,
    HaRule,
    HaService,
    Node,
    ReplicationJob,
    Storage,
    Survey,
    Task,
)
from provd.domain.cluster.quorum import quorum_without
from provd.domain.disks.contents import LVM, ZFS, Content
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.hosts import HostOptions
from provd.domain.provisioning.boot_mode import BootMode
from provd.domain.provisioning.layout import Layout
from provd.host_os.restore.preview import PreviewItem, RestorePreview
from provd.provisioning.preflight.fact_groups import (
    AddressFacts,
    ExternalInstaller,
    HostGuards,
    InstallerFacts,
    OtherHost,
    RebuildChoices,
    Restoration,
)
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport, run_checks
from provd.proxmox.read.node.machine import CEPH, RUNNING_SYSTEM
from support.install_plan import PLAN

NEWCOMER = evolve(GOOD, survey=evolve(SURVEY, cluster=cluster(2)))
"""pve3 is not a node of this one."""
DRAINED = with_facts(GOOD, drain=True)
RESTARTING = with_facts(DRAINED, restart_guests=True)


def hidden(field: str, facts: RebuildFacts = GOOD) -> RebuildFacts:
    return seen(facts, **{field: None}, unseen={field: "the token may not"}, denied=frozenset({field}))


def two_links(count: int) -> tuple[Node, ...]:
    return tuple(
        evolve(node, links={0: f"10.0.0.{node.nodeid}", 1: f"10.1.0.{node.nodeid}"}) for node in nodes(count)
    )


STOPPED = evolve(HERE, state="stopped")
DISABLED = HaService(sid="vm:102", node="pve3", state="disabled")
FINAL = "final"
"""Blocked, and cannot be forced."""

ON_TWO_DISKS = with_facts(
    GOOD,
    boot_mode=BootMode.LIVE,
    machine=evolve(GOOD.machine, disks=HARDWARE.disks),
    contents={"/dev/nvme0n1": [RUNNING_SYSTEM], "/dev/sda": [Content(ZFS, "tank")]},
)


def with_layout(storage="local", **more):
    usual = Layout(domain=PLAN.domain, timezone=PLAN.timezone, filesystem="ext4", disks=("S6B",))
    survey = evolve(GOOD.survey, storages=(Storage(id=storage, kind="dir"),))
    host = evolve(GOOD.host, layout=evolve(usual, **more))
    plan = evolve(PLAN, disk_options=usual.lvm)
    return evolve(ON_TWO_DISKS, host=host, plan=plan, survey=survey)


def with_zfs(raid, *sizes):
    facts = with_nvme(*[RUNNING_SYSTEM] * len(sizes), names=tuple(f"S6B{n}" for n in range(len(sizes))))
    disks = tuple(
        evolve(disk, size=size << 30) for disk, size in zip(facts.machine.disks, sizes, strict=True)
    )
    plan = evolve(facts.plan, filesystem="zfs", raid=raid)
    return evolve(facts, plan=plan, machine=evolve(facts.machine, disks=disks), host=with_layout().host)


def with_nvme(*contents, names=("/dev/nvme0n1",)):
    """A running node with one NVMe drive for each of `contents`."""
    disks = tuple(
        Disk(device=f"/dev/nvme{n}n1", serial=f"S6B{n}", wwn=f"eui.2538{n}") for n in range(len(contents))
    )
    held = {disk.device: [content] for disk, content in zip(disks, contents, strict=True)}
    return evolve(
        GOOD, machine=evolve(GOOD.machine, disks=disks), contents=held, plan=evolve(PLAN, disks=names)
    )


def with_osd_on(device: str) -> RebuildFacts:
    return evolve(seen(ceph_nodes=frozenset({"pve3"})), contents={**CONTENTS, device: [CEPH]})


CASES: list[tuple[str, RebuildFacts, Result | str, str]] = [
    ("host", with_facts(GOOD, busy="pve3 is busy: rebuild 7"), FINAL, "rebuild 7"),
    ("way back", GOOD, OK, "keeps its old system"),
    ("way back", with_facts(GOOD, awaits_old_system=True), BLOCKED, "provd host repair pve3"),
    # --- installation
    ("image", GOOD, OK, "Proxmox VE 9.2-1"),
    ("image", with_facts(GOOD, image=ExternalInstaller("http://x/")), WARNING, "http://x/"),
    ("image", with_facts(GOOD, image=None), FINAL, "provd image import"),
    ("cluster", with_facts(GOOD, survey=None, is_still_node=True), FINAL, "provd apply"),
    ("memory", GOOD, OK, "32000 MiB"),
    ("memory", evolve(GOOD, host=host(memory_mib=4000)), BLOCKED, "needs 8192 MiB"),
    ("memory", evolve(GOOD, host=host(memory_mib=None)), OK, "9.1"),
    ("memory", evolve(GOOD, host=host(memory_mib=None), hardware=None), WARNING, "8192 MiB"),
    (
        "memory",
        evolve(GOOD, host=host(memory_mib=None), hardware=evolve(HARDWARE, installer=(8, 4))),
        WARNING,
        "",
    ),
    ("plan", GOOD, OK, "nuc1.lab.example"),
    ("plan", evolve(GOOD, plan=NoPlan("raid1 needs two disks")), FINAL, "raid1 needs two disks"),
    ("answer", GOOD, OK, ""),
    ("answer", evolve(GOOD, hardware=None), OK, ""),
    ("answer", evolve(GOOD, plan=evolve(PLAN, management_nic="eno9", address=STATIC)), OK, ""),
    ("answer", evolve(GOOD, plan=evolve(PLAN, keyboard="us")), FINAL, "global.keyboard"),
    ("answer", evolve(GOOD, plan=evolve(PLAN, disks=())), FINAL, "no disk is selected"),
    ("answer", with_facts(GOOD, image="8.3-1"), FINAL, "8.4 or later"),
    ("disks", GOOD, OK, "/dev/nvme0n1 (Samsung, serial S6B)"),
    ("disks", evolve(GOOD, hardware=None), WARNING, "/dev/nvme0n1"),
    ("disks", evolve(GOOD, hardware=evolve(HARDWARE, disks=None)), WARNING, "/dev/nvme0n1"),
    ("disks", evolve(GOOD, plan=evolve(PLAN, disks=("/dev/sdb",))), BLOCKED, "/dev/sdb"),
    ("disks", evolve(GOOD, hardware=evolve(HARDWARE, disks=())), BLOCKED, "/dev/nvme0n1"),
    (
        "disks",
        evolve(GOOD, hardware=evolve(HARDWARE, disks=(HARDWARE.disks or ()) * 2)),
        BLOCKED,
        "/dev/nvme0n1",
    ),
    ("disks", evolve(GOOD, hardware=None), WARNING, "any disk may get this name"),
    ("disks", with_facts(GOOD, hardware=None, boot_mode=BootMode.LIVE), WARNING, "provd inspects"),
    ("disks", evolve(GOOD, hardware=None, plan=evolve(PLAN, disks=("smallest ssd",))), FINAL, "smallest"),
    ("disks", evolve(GOOD, plan=evolve(PLAN, disks=("/dev/sda",))), FINAL, "cannot select exactly"),
    (
        "disks",
        with_nvme(Content("ext4"), RUNNING_SYSTEM),
        WARNING,
        "S6B1): the running system will be erased",
    ),
    ("boot", with_nvme(RUNNING_SYSTEM, Content(ZFS, "tank")), OK, "no pool"),
    ("boot", with_nvme(Content(LVM, "pve"), Content(LVM, "pve")), BLOCKED, "both hold"),
    ("disks", with_nvme(RUNNING_SYSTEM, Content(LVM, "pve")), WARNING, "renames the volume group pve"),
    ("disks", with_nvme(RUNNING_SYSTEM, RUNNING_SYSTEM), WARNING, "old system stays on /dev/nvme1n1"),
    (
        "disks",
        with_nvme(RUNNING_SYSTEM, Content("ext4"), Content("xfs"), names=("/dev/nvme0n1", "/dev/nvme1n1")),
        BLOCKED,
        "by chance",
    ),
    ("layout", with_layout(), OK, "the file system ext4"),
    ("layout", with_layout("local-zfs"), OK, "the file system ext4"),
    ("layout", with_layout("local-zfs", filesystem="zfs"), BLOCKED, "local-zfs"),
    ("layout", evolve(with_layout("local-zfs"), host=GOOD.host), BLOCKED, "local-zfs"),
    ("layout", with_zfs("raid1", 500, 1000), FINAL, "sizes differ"),
    ("layout", with_zfs("raidz-1", 500, 500, 600), FINAL, "sizes differ"),
    ("layout", with_zfs("raid1", 480, 512), WARNING, "becomes zfs"),
    ("layout", with_zfs("raid0", 500, 1000), WARNING, "becomes zfs"),
    ("layout", with_zfs("raid10", 500, 500, 1000, 1000), WARNING, "becomes zfs"),
    ("layout", with_layout(domain="old.example"), WARNING, "instead of old.example"),
    ("layout", with_layout(obstacle="its root pool is encrypted"), BLOCKED, "encrypted"),
    ("layout", with_layout(other_partitions=("/dev/sda4 (9 GiB)",)), BLOCKED, "/dev/sda4"),
    ("disks", ON_TWO_DISKS, OK, "/dev/sda: ZFS pool tank will be kept"),
    ("disks", evolve(ON_TWO_DISKS, plan=evolve(PLAN, disks=("/dev/sda",))), BLOCKED, "/dev/nvme0n1"),
    ("disks", evolve(ON_TWO_DISKS, plan=evolve(PLAN, disks=("/dev/sdb",))), BLOCKED, "/dev/sdb"),
    ("network", with_network("eno1"), OK, "vmbr0"),
    ("network", with_network("eno7"), BLOCKED, "eno7"),
    ("network", lab(2, facts=with_network("eno7")), WARNING, "eno7"),
    ("settings", GOOD, OK, "no setting"),
    ("settings", evolve(GOOD, restoration=Restoration()), WARNING, "could not read"),
    ("settings", evolve(GOOD, restoration=Restoration(unread="timeout")), UNKNOWN, "Check again"),
    (
        "settings",
        evolve(
            GOOD, restoration=Restoration(forecast=RestorePreview(lost=[PreviewItem("hook", breaks=True)]))
        ),
        BLOCKED,
        "Hook",
    ),
    ("power", GOOD, OK, "IPMI (10.0.0.203)"),
    ("power", with_facts(GOOD, power=NoAnswer("no route to host")), WARNING, "no route to host"),
    ("nic", GOOD, OK, "eno1"),
    ("nic", evolve(GOOD, hardware=None), WARNING, "02:00:00:00:00:03"),
    ("nic", evolve(GOOD, plan=evolve(PLAN, management_nic="eno9")), BLOCKED, "eno9"),
    ("nic", evolve(GOOD, plan=evolve(PLAN, management_nic="wlp1")), WARNING, "wlp1"),
    ("nic", evolve(GOOD, plan=evolve(PLAN, management_nic="wlp1", address=STATIC)), OK, "wlp1"),
    ("nic", evolve(GOOD, hardware=evolve(HARDWARE, links=())), BLOCKED, "02:00:00:00:00:03"),
    # --- identity
    ("name", GOOD, OK, "10.0.0.3"),
    ("name", NEWCOMER, OK, "pve3"),
    ("name", evolve(GOOD, survey=NoAnswer("down")), OK, "pve3"),
    ("name", with_facts(GOOD, others=(OtherHost(hostname="PVE3"),)), FINAL, "2 "),
    ("name", evolve(GOOD, host=host(ip=None)), WARNING, "02:00:00:00:00:03"),
    ("name", evolve(GOOD, host=host(ip=None), machine=Identity(links=HARDWARE.links)), OK, "pve3"),
    ("name", evolve(GOOD, machine=Identity(links=HARDWARE.links[1:])), BLOCKED, "02:00:00:00:00:03"),
    ("name", evolve(GOOD, machine=Identity()), OK, "10.0.0.3"),
    ("name", options(evolve(GOOD, host=host(ip=None)), address=STATIC), OK, "10.0.0.3"),
    ("name", evolve(GOOD, host=host(ip=ip_address("10.0.0.33"))), UNKNOWN, "10.0.0.33"),
    ("name", evolve(lab(5, 3), host=host(ip=ip_address("10.0.0.33"))), WARNING, "02:00:00:00:00:03"),
    ("address", GOOD, OK, "10.0.0.3"),
    ("address", options(address=STATIC), OK, "10.0.0.3"),
    (
        "address",
        options(address=evolve(STATIC, cidr=ip_interface("10.0.0.1/24"))),
        FINAL,
        "pve1",
    ),
    ("address", options(links=(ip_address("10.0.0.2"),)), FINAL, "pve2"),
    ("address", options(address=STATIC, links=(ip_address("10.0.0.3"),)), FINAL, "10.0.0.3, 10.0.0.3"),
    (
        "address",
        evolve(
            options(NEWCOMER, address=evolve(STATIC, cidr=ip_interface("10.0.0.4/24"))),
        ),
        BLOCKED,
        "pve4",
    ),
    ("address", evolve(NEWCOMER, host=host(ip=ip_address("10.0.0.2"))), WARNING, "pve2"),
    ("address", evolve(NEWCOMER, host=host(ip=ip_address("10.0.0.4"))), WARNING, "pve4"),
    ("links", GOOD, OK, "links 0"),
    ("links", lab(5, nodes=two_links(5)), FINAL, "links 0, 1"),
    ("links", options(lab(5, nodes=two_links(5)), links=(ip_address("10.1.0.3"),)), BLOCKED, "No interface"),
    ("links", options(links=(ip_address("10.1.0.3"),)), FINAL, "`links`"),
    ("links", lab(5, nodes=tuple(evolve(node, links={}) for node in nodes(5))), UNKNOWN, ""),
    ("nodeid", options(nodeid=3), OK, "3"),
    ("nodeid", options(nodeid=9), OK, "9"),
    ("nodeid", options(nodeid=1), FINAL, "pve1"),
    # --- the way to the cluster
    ("cluster", GOOD, OK, "5 of 5 nodes online"),
    ("cluster", evolve(GOOD, survey=None), OK, ""),
    ("cluster", evolve(GOOD, survey=NoAnswer("all are down")), UNKNOWN, "all are down"),
    ("cluster", seen(cluster=None), FINAL, "restart corosync"),
    ("cluster", seen(asked="pve3 (10.0.0.3)"), BLOCKED, "port 8006"),
    ("credentials", GOOD, OK, "SSH key: yes"),
    ("credentials", NO_KEY, WARNING, "provd cluster connect"),
    ("credentials", seen(NO_KEY, cluster=cluster(2)), OK, ""),
    (
        "credentials",
        evolve(GOOD, credentials=Credentials(password=False, token=True, ssh_key=True)),
        OK,
        "SSH key: yes",
    ),
    (
        "credentials",
        evolve(GOOD, credentials=Credentials(password=False, token=True, ssh_key=False)),
        FINAL,
        "provd cluster connect",
    ),
    (
        "credentials",
        evolve(
            GOOD, survey=NoAnswer("down"), credentials=Credentials(password=False, token=False, ssh_key=False)
        ),
        FINAL,
        "provd cluster connect",
    ),
    ("permissions", GOOD, OK, ""),
    ("permissions", hidden("guests"), WARNING, "the token may not"),
    ("permissions", seen(releases={}, unseen={"releases": "596"}), OK, ""),
    ("certificate", GOOD, OK, "700 "),
    ("certificate", seen(certificates=()), WARNING, ""),
    ("certificate", seen(certificates=(Certificate(node="pve1", fingerprint="AA"),)), WARNING, ""),
    (
        "certificate",
        seen(
            certificates=(
                Certificate(node="PVE1", fingerprint="AA", not_after=NOW + timedelta(days=9, hours=1)),
            )
        ),
        WARNING,
        "9 days",
    ),
    (
        "certificate",
        seen(certificates=(Certificate(node="pve1", fingerprint="AA", not_after=NOW - timedelta(days=9)),)),
        WARNING,
        "proxmox.join_fingerprint",
    ),
    ("release", GOOD, OK, "9.2-1"),
    ("release", with_facts(GOOD, image="8.4-1"), WARNING, "8.4-1"),
    ("release", seen(releases={"pve1": "8.4.1", "pve3": "9.1"}), WARNING, "pve1 8.4.1"),
    ("release", seen(releases={"pve1": "8.4.1"}), WARNING, "To upgrade the cluster to Proxmox VE 9"),
    ("release", with_facts(GOOD, image="8.4-1"), WARNING, "Import an image of Proxmox VE 9"),
    ("release", seen(releases={"pve1": "8.4.1", "pve2": "9.2"}), OK, "9.2-1"),
    (
        "release",
        seen(releases={"pve1": "9.0.3", "pve2": "9.1", "pve3": "9.2"}),
        WARNING,
        "provd cluster update",
    ),
    ("release", seen(releases={"pve1": "9.10.1"}), OK, "9.2-1"),
    ("release", seen(releases={"pve3": "9.0.3"}), OK, "only node"),
    ("release", with_facts(GOOD, image=ExternalInstaller("http://x/")), WARNING, ""),
    ("release", seen(releases={"pve1": "strange"}), WARNING, "9.2-1"),
    ("release", seen(unseen={"releases": "595"}), WARNING, "9.2-1"),
    # --- quorum
    ("quorum", GOOD, OK, "4 of 5 votes remain, 3 needed"),
    ("quorum", lab(3), WARNING, "2 of 3 votes remain, 2 needed"),
    ("quorum", lab(3, 3), WARNING, "2 of 3 votes remain, 2 needed"),
    ("quorum", lab(3, 1), FINAL, "pve1"),
    ("quorum", lab(5, 1, 2), FINAL, "pve1, pve2"),
    ("quorum", lab(5, away=("pve1", "pve2")), WARNING, "pve1, pve2"),
    ("quorum", lab(5, 1, 2, away=("pve1", "pve2")), WARNING, "pve1, pve2"),
    ("quorum", lab(3, 1, quorate=False, away=("PVE1",)), WARNING, "PVE1"),
    ("quorum", lab(5, 1, 2, 4, 5, quorate=False, away=("pve1",)), FINAL, "pvecm status"),
    ("quorum", lab(5, away=("pve3",)), OK, "4 of 5 votes"),
    ("quorum", lab(5, quorate=False), FINAL, "pvecm status"),
    ("quorum", lab(1, nodes=nodes(3)[2:]), FINAL, "`--back-up-guests`"),
    ("quorum", lab(2, nodes=nodes(3)[1:]), WARNING, "`pvecm expected 1`"),
    ("quorum", lab(2, facts=NO_KEY, nodes=nodes(3)[1:]), FINAL, "provd cluster connect"),
    (
        "quorum",
        lab(2, facts=NO_KEY, nodes=nodes(3)[1:]),
        FINAL,
        "`pvecm expected 1` and `pvecm delnode pve3`",
    ),
    ("quorum", lab(3, nodes=(*nodes(2), evolve(nodes(3)[2], votes=3))), WARNING, "`pvecm expected 2`"),
    ("quorum", with_facts(lab(2, nodes=nodes(3)[1:]), keep_entry=True), FINAL, "`keep_entry`"),
    *(  # It would join with most of the votes. If it is offline, the owner has lowered the expected votes.
        ("quorum", with_facts(lab(3, nodes=(*nodes(2), majority)), keep_entry=True), FINAL, "`keep_entry`")
        for majority in (evolve(nodes(3)[2], votes=3, online=online) for online in (True, False))
    ),
    (
        "quorum",
        lab(2, nodes=nodes(3)[1:], qdevice_votes=2, qdevice_online=False),
        FINAL,
        "`pvecm qdevice remove`",
    ),
    ("quorum", lab(2, nodes=nodes(3)[1:], away=("pve2",)), WARNING, "pve2"),
    ("quorum", lab(2, nodes=nodes(3, (2,))[1:]), FINAL, "pve2"),
    ("quorum", lab(2, nodes=nodes(3)[1:], qdevice_votes=1), WARNING, "2 of 3 votes"),
    ("quorum", seen(lab(3), ha_maintenance=frozenset({"pve2"})), FINAL, "End the maintenance of pve2"),
    (
        "quorum",
        evolve(lab(3), away=Away(in_maintenance=frozenset({"pve2"}))),
        FINAL,
        "pve2 is in maintenance",
    ),
    ("quorum", evolve(lab(5), away=Away(in_maintenance=frozenset({"pve2"}))), WARNING, "3 of 5 votes"),
    ("quorum", evolve(lab(3), away=Away(in_maintenance=frozenset({"pve3"}))), WARNING, "2 of 3 votes"),
    *(
        ("quorum", evolve(seen(lab(3), ha_maintenance=frozenset({"PVE2"})), away=away), WARNING, "2 of 3")
        for away in (Away(closed=frozenset({"pve2"})), Away(reopened=frozenset({"pve2"})))
    ),
    ("quorum", evolve(GOOD, votes=Votes(spare=0)), WARNING, "corosync has no votes"),
    ("joining", seen(NEWCOMER, ha_maintenance=frozenset({"pve2"})), FINAL, "End the maintenance of pve2"),
    ("joining", GOOD, OK, "4 of 5 votes"),
    ("joining", lab(3), OK, "2 of 3 votes"),
    ("joining", with_facts(lab(2, nodes=nodes(3)[1:]), keep_entry=True), OK, ""),
    ("joining", lab(5, 1, 2), FINAL, "pve1, pve2"),
    ("joining", lab(5, away=("pve1", "pve2")), WARNING, "pve1, pve2"),
    ("joining", lab(2, 2, facts=NEWCOMER, quorate=False, away=("pve2",)), WARNING, "pve2"),
    ("joining", lab(1, facts=NEWCOMER, quorate=False, away=("pve2",)), WARNING, "pve1"),
    (
        "joining",
        lab(
            2,
            facts=NEWCOMER,
            quorate=False,
            nodes=(*nodes(2, (2,)), nodes(4, (4,))[3]),
            away=("pve2", "pve4"),
        ),
        WARNING,
        "pve2, pve4",
    ),
    (
        "joining",
        lab(2, facts=NEWCOMER, quorate=False, nodes=(*nodes(2, (2,)), *nodes(5, (4, 5))[3:]), away=("pve4",)),
        FINAL,
        "pvecm status",
    ),
    ("joining", lab(2, nodes=nodes(3)[1:]), WARNING, "pve2"),
    ("joining", lab(1, facts=NEWCOMER), WARNING, "pve1"),
    ("joining", lab(1, 1, facts=NEWCOMER), FINAL, "pve1"),
    ("joining", lab(2, facts=NEWCOMER), OK, "2 of 3 votes"),
    ("joining", lab(2, 1, facts=NEWCOMER, quorate=False), FINAL, "pvecm status"),
    ("qdevice", GOOD, OK, ""),
    ("qdevice", lab(2, nodes=nodes(3)[1:], qdevice_votes=1), WARNING, "1 of 3 votes"),
    ("qdevice", lab(4, qdevice_votes=1), BLOCKED, "--accept-untested qdevice"),
    ("qdevice", lab(4, qdevice_votes=1, qdevice_online=False), BLOCKED, "not connected"),
    ("qdevice", evolve(lab(4, qdevice_votes=1), credentials=NO_KEY.credentials), BLOCKED, "SSH key"),
    ("qdevice", lab(2, facts=NEWCOMER, qdevice_votes=1), BLOCKED, "odd number"),
    ("qdevice", lab(1, facts=NEWCOMER, qdevice_votes=1), WARNING, "connects"),
    (
        "qdevice",
        with_facts(
            lab(4, qdevice_votes=1),
            votes=Votes(spare=2, qdevice_voters={1, 2, 4}),
            accept_untested=("qdevice",),
        ),
        WARNING,
        "connects",
    ),
    (
        "qdevice",
        evolve(lab(4, qdevice_votes=1), votes=Votes(spare=2, qdevice_voters={1, 3, 4})),
        BLOCKED,
        "for pve2",
    ),
    ("qdevice", seen(unseen={"qdevice_votes": "403"}), UNKNOWN, "403"),
    # --- what it carries
    ("guests", GOOD, OK, "1 guest"),
    ("guests", seen(guests=(guest(),)), BLOCKED, "VM 101 (db, running)"),
    ("guests", seen(guests=(guest(status="stopped"),)), BLOCKED, "0 of them running: VM 101 (db, stopped)"),
    ("guests", seen(guests=(guest(template=True),)), BLOCKED, ", template)"),
    (
        "guests",
        seen(guests=(guest(),), ha_services=(HERE,)),
        BLOCKED,
        "would stop, and lose what is on the erased disks",
    ),
    ("guests", moving(DRAINED, guest(), ha_services=(HERE,)), WARNING, "VM 101 (db, running) migrates"),
    ("guests", moving(DRAINED, guest(), guest(102)), WARNING, "2 guests"),
    ("guests", moving(DRAINED, guest(), shutdown="it is a container"), FINAL, "because it is a container"),
    ("guests", moving(RESTARTING, guest(), shutdown="it uses hostpci0"), WARNING, "because it uses hostpci0"),
    ("guests", moving(RESTARTING, guest(), shutdown="it", ha_services=(HERE,)), BLOCKED, "HA only migrates"),
    (
        "guests",
        moving(DRAINED, guest(kind="lxc"), shutdown="it", ha_services=(HERE,)),
        FINAL,
        "must restart",
    ),
    ("guests", moving(RESTARTING, guest(), obstacle="it uses usb0"), BLOCKED, "because it uses usb0"),
    ("guests", moving(DRAINED, guest(), nodes=frozenset({"pve9"})), BLOCKED, "its storages and devices"),
    ("guests", moving(DRAINED, guest(), copied={"tank": 6 * GB}), WARNING, "1 guest"),
    ("guests", moving(DRAINED, guest(), copied={"not in the list": 0}), WARNING, "1 guest"),
    (
        "guests",
        moving(DRAINED, guest(), guest(102), copied={"tank": 6 * GB}),
        BLOCKED,
        "VM 102 (db, running), b",
    ),
    ("guests", seen(DRAINED, guests=(guest(),), ha_maintenance=OTHERS), BLOCKED, "No other node"),
    ("guests", hidden("guests"), UNKNOWN, "the token may not"),
    ("ha", GOOD, OK, ""),
    ("ha", seen(ha_services=(HERE,)), BLOCKED, "`--migrate-guests`"),
    ("ha", seen(DRAINED, ha_services=(HERE,)), WARNING, "vm:101 (started)"),
    ("ha", seen(DRAINED, ha_services=(STOPPED,)), WARNING, "vm:101 (stopped)"),
    ("ha", seen(DRAINED, ha_services=(HERE,), ha_rules=(PINNED,)), FINAL, "gpu"),
    (
        "ha",
        seen(DRAINED, ha_services=(HERE,), ha_rules=(evolve(PINNED, avoids=True),)),
        WARNING,
        "migrates 1",
    ),
    (
        "ha",
        seen(DRAINED, ha_services=(HERE,), ha_rules=(evolve(PINNED, nodes=tuple(OTHERS), avoids=True),)),
        FINAL,
        "gpu",
    ),
    ("ha", seen(DRAINED, ha_services=(STOPPED,), ha_rules=(PINNED,)), WARNING, "vm:101 (stopped)"),
    (
        "ha",
        seen(DRAINED, ha_services=(HERE,), ha_rules=(evolve(PINNED, nodes=("pve1", "pve3")),)),
        WARNING,
        "vm:101 (started)",
    ),
    ("ha", seen(DRAINED, ha_services=(HERE, DISABLED)), WARNING, "1 HA service"),
    ("ha", seen(DRAINED, ha_services=(HERE, DISABLED)), WARNING, "vm:102 (disabled)"),
    (
        "ha",
        seen(with_facts(NO_KEY, drain=True), ha_services=(HERE,)),
        BLOCKED,
        "node-maintenance enable pve3",
    ),
    ("ha", with_facts(NO_KEY, drain=True), OK, ""),
    ("ha", lab(5, 3, facts=seen(DRAINED, ha_services=(HERE,))), BLOCKED, "vm:101 (started)"),
    (
        "ha",
        lab(3, facts=seen(DRAINED, ha_services=(HERE,), ha_maintenance=frozenset({"pve1"})), away=("pve2",)),
        BLOCKED,
        "vm:101 (started)",
    ),
    ("ha", hidden("ha_services"), UNKNOWN, "the token may not"),
    ("maintenance", GOOD, OK, ""),
    ("maintenance", seen(ha_maintenance=frozenset({"pve3"})), WARNING, "provd ends it after the rebuild"),
    (
        "maintenance",
        evolve(seen(ha_maintenance=frozenset({"pve3"})), credentials=NO_KEY.credentials),
        WARNING,
        "node-maintenance disable pve3",
    ),
    ("maintenance", seen(ha_maintenance=frozenset({"pve1"})), OK, "pve1"),
    ("maintenance", hidden("ha_maintenance"), UNKNOWN, "the token may not"),
    ("replication", GOOD, OK, ""),
    *(
        (
            "replication",
            seen(replication=(ReplicationJob(id="100-0", guest=100, source=source, target=target),)),
            BLOCKED,
            "100-0",
        )
        for source, target in (("pve3", "pve1"), ("pve1", "pve3"))
    ),
    (
        "replication",
        with_facts(seen(replication=(JOB,)), accept_untested=("replication",)),
        WARNING,
        "suspends",
    ),
    ("replication", with_facts(seen(replication=(JOB,)), accept_untested=("ceph",)), BLOCKED, "not tested"),
    ("replication", evolve(seen(replication=(JOB,)), credentials=NO_KEY.credentials), BLOCKED, "SSH key"),
    ("replication", seen(replication=(evolve(JOB, removing=True),)), BLOCKED, "being removed"),
    (
        "replication",
        seen(lab(5, 1), replication=(JOB,)),
        BLOCKED,
        "only copy",
    ),
    ("replication", hidden("replication"), UNKNOWN, "the token may not"),
    ("ceph", GOOD, OK, ""),
    ("ceph", seen(ceph_nodes=frozenset({"pve1"})), OK, "pve1"),
    ("ceph", seen(ceph_nodes=frozenset({"pve3"})), FINAL, "OSDs"),
    ("ceph", with_osd_on("/dev/sda"), BLOCKED, "--accept-untested ceph"),
    ("ceph", with_facts(with_osd_on("/dev/sda"), accept_untested=("ceph",)), WARNING, "keeps its OSDs"),
    ("ceph", with_facts(with_osd_on("/dev/nvme0n1"), accept_untested=("ceph",)), FINAL, "destroy"),
    ("ceph", with_osd_on("/dev/nvme0n1"), FINAL, "on /dev/nvme0n1"),
    ("ceph", hidden("ceph_nodes"), UNKNOWN, "the token may not"),
    ("backups", evolve(GOOD, contents=CONTENTS), OK, ""),
    ("backups", with_facts(GOOD, contents=CONTENTS, backups=2), BLOCKED, "2 backups"),
    ("storage", GOOD, OK, ""),
    (
        "storage",
        seen(storages=(Storage(id="fast", kind="zfspool", nodes=("pve3",)),)),
        WARNING,
        "fast (zfspool)",
    ),
    ("storage", hidden("storages"), UNKNOWN, "the token may not"),
    ("tasks", GOOD, OK, ""),
    ("tasks", seen(tasks=(Task(node="pve1", kind="vzdump"),)), OK, ""),
    ("tasks", seen(tasks=(Task(node="pve3", kind="qmrestore", subject="7"),)), WARNING, "qmrestore 7"),
    ("tasks", hidden("tasks"), UNKNOWN, "the token may not"),
    ("rules", GOOD, OK, ""),
    ("rules", seen(ha_rules=(HaRule(id="gpu", kind="rule", nodes=("pve3", "pve1")),)), WARNING, "rule gpu"),
    ("rules", hidden("ha_rules"), UNKNOWN, "the token may not"),
]


def test_migrations_that_provd_could_not_plan_cannot_be_overridden() -> None:
    check = found(evolve(seen(DRAINED, guests=(guest(),)), migrations=NoAnswer("no route")), "guests")
    assert check is not None
    assert (check.result, check.final, check.evidence) == (UNKNOWN, True, "no route")
    assert "--no-migrate-guests" in check.advice


@pytest.mark.parametrize(("name", "facts", "result", "fact"), CASES)
def test_each_check(name: str, facts: RebuildFacts, result: Result | str, fact: str) -> None:
    """The result, the important value, and whether it can be overridden."""
    check = found(facts, name)
    assert check is not None
    assert fact in f"{check.message} {check.evidence} {check.advice}"
    assert (check.result, check.final) == ((BLOCKED, True) if result is FINAL else (result, False)), check
    assert check.message.endswith("."), check.message
    assert check.advice or check.result in (OK, WARNING) or name in ("host", "plan", "answer", *SELF_EVIDENT)


SELF_EVIDENT = ("name", "disks", "address", "links", "ha", "qdevice")
"""Where some of the noes say by themselves what to do."""


def test_the_table_covers_all_checks() -> None:
    """With a passing and a failing case each."""
    tried: dict[str, set[bool]] = {}
    for name, _, result, _ in CASES:
        tried.setdefault(name, set()).add(result is OK)
    facts = options(with_facts(GOOD, busy="x", contents=CONTENTS, host=with_layout().host), nodeid=3)
    names = {check.name for check in run_checks(facts).checks}
    assert set(tried) == names
    assert {name for name, results in tried.items() if results != {True, False}} == {"host"}


def test_a_major_upgrade_passes_from_the_first_node_to_the_last() -> None:
    for pve1, pve2, verdict in (("8.4.1", "8.4.1", WARNING), ("9.2", "8.4.1", OK), ("9.2", "9.2", OK)):
        assert run_checks(seen(releases={"pve1": pve1, "pve2": pve2, "pve3": "8.4.1"})).verdict is verdict


def test_a_node_of_a_healthy_cluster_passes() -> None:
    """Every check has its evidence."""
    report = run_checks(GOOD)
    assert report.verdict is OK, [check for check in report.checks if check.result is not OK]
    assert report.host_id == 3
    assert report.hostname == "pve3"
    assert report.at == NOW
    assert len(report.checks) > 20


@pytest.mark.parametrize(
    ("name", "facts"),
    [
        *((name, NEWCOMER) for name in ("quorum", "guests", "ha", "ceph", "storage", "nodeid")),
        *((name, evolve(GOOD, plan=NoPlan("no"))) for name in ("disks", "nic", "answer")),
        *((name, evolve(GOOD, survey=None)) for name in ("quorum", "joining", "guests", "credentials")),
        *(
            (name, evolve(GOOD, survey=NoAnswer("down")))
            for name in ("quorum", "joining", "guests", "permissions")
        ),
    ],
)
def test_skips_checks_that_do_not_apply(name: str, facts: RebuildFacts) -> None:
    """A new host has no guests. Without a survey, one check lists what is unknown."""
    assert found(facts, name) is None


@pytest.mark.parametrize(("denied", "advice"), [({"guests"}, "PVEAuditor"), (set(), "again in a minute")])
def test_unreadable_data(denied: set[str], advice: str) -> None:
    """After another rebuild, some data cannot be read for a minute. Another role would not help then."""
    check = found(seen(guests=None, unseen={"guests": "596"}, denied=frozenset(denied)), "guests")
    assert check is not None
    assert advice in check.advice


def test_a_standalone_host_needs_no_password() -> None:
    """Cluster checks do not apply."""
    alone = evolve(GOOD, survey=None, credentials=Credentials(password=False, token=False, ssh_key=False))
    assert run_checks(alone).verdict is OK


# --- any situation ---------------------------------------------------------------------------------

SEEN_BY = {
    "guests": "guests",
    "ha_services": "ha",
    "ha_maintenance": "maintenance",
    "ha_rules": "rules",
    "replication": "replication",
    "storages": "storage",
    "tasks": "tasks",
    "ceph_nodes": "ceph",
}
"""The fields of a survey that may be None, and the check that each is for."""

names = st.sampled_from([f"pve{number}" for number in range(1, 7)] + ["PVE3"])
numbers = st.integers(1, 12)
addresses = st.builds(lambda last: ip_address(f"10.0.0.{last}"), numbers)


def some(what: st.SearchStrategy[Any]) -> st.SearchStrategy[Any]:
    """A subset, or None for unknown."""
    return st.none() | st.lists(what, max_size=3).map(tuple)


a_node = st.builds(
    Node,
    name=names,
    nodeid=numbers,
    votes=st.integers(0, 3),
    online=st.booleans(),
    address=st.none() | addresses,
    links=st.dictionaries(st.integers(0, 7), addresses.map(str), max_size=2),
)
a_cluster = st.builds(
    Cluster,
    name=st.just("lab"),
    version=numbers,
    quorate=st.booleans(),
    nodes=st.lists(a_node, min_size=1, max_size=7, unique_by=lambda node: node.name.lower()).map(tuple),
    qdevice_votes=st.integers(0, 1),
    qdevice_online=st.booleans(),
)
a_survey = st.builds(
    Survey,
    at=st.just(NOW),
    asked=names.map(lambda name: f"{name} (10.0.0.1)"),
    release=st.just("9.1.4"),
    cluster=st.none() | a_cluster,
    guests=some(
        st.builds(
            Guest,
            vmid=numbers,
            kind=st.sampled_from(["qemu", "lxc"]),
            node=names,
            name=st.text(max_size=3),
            status=st.sampled_from(["running", "stopped", "unknown"]),
            template=st.booleans(),
        )
    ),
    ha_services=some(
        st.builds(HaService, sid=numbers.map("vm:{}".format), node=names, state=st.just("started"))
    ),
    ha_maintenance=st.none() | st.frozensets(names),
    ha_rules=some(st.builds(HaRule, id=st.text(max_size=3), kind=st.just("rule"), nodes=st.tuples(names))),
    replication=some(st.builds(ReplicationJob, id=st.just("1-0"), guest=numbers, source=names, target=names)),
    storages=some(st.builds(Storage, id=st.just("s"), kind=st.just("dir"), nodes=st.tuples(names))),
    tasks=some(st.builds(Task, node=names, kind=st.just("vzdump"))),
    ceph_nodes=st.none() | st.frozensets(names),
    certificates=st.lists(
        st.builds(
            Certificate,
            node=names,
            fingerprint=st.just("AA"),
            not_after=st.none() | st.datetimes(timezones=st.just(UTC)),
        ),
        max_size=2,
    ).map(tuple),
    releases=st.dictionaries(names, st.sampled_from(["8.4.1", "9.0", "10.1", "", "x"])),
    unseen=st.dictionaries(
        st.sampled_from([*SEEN_BY, "qdevice_votes", "certificates", "releases"]), st.text(max_size=5)
    ),
)
a_situation = st.builds(
    RebuildFacts,
    at=st.just(NOW),
    host=st.builds(
        host,
        ip=st.none() | addresses,
        memory_mib=st.none() | st.integers(1, 1 << 30),
        options=st.builds(
            HostOptions,
            address=st.none() | st.just(STATIC),
            links=st.none() | st.lists(addresses, min_size=1, max_size=2).map(tuple),
            nodeid=st.none() | numbers,
        ),
    ),
    guards=st.builds(HostGuards, busy=st.none() | st.text(max_size=5)),
    server_type=st.none(),
    plan=st.text(max_size=5).map(NoPlan)
    | st.sampled_from([PLAN, evolve(PLAN, disks=("/dev/sda",), management_nic="wlp1")]),
    installer=st.builds(
        InstallerFacts,
        image=st.sampled_from([None, ExternalInstaller("http://x/"), "8.4-1", "9.2-1"]),
        public_url=st.just("http://10.0.0.250:8080"),
    ),
    hardware=st.none()
    | st.sampled_from([HARDWARE, evolve(HARDWARE, disks=None), evolve(HARDWARE, links=(), disks=())]),
    addressing=st.builds(
        AddressFacts,
        others=st.lists(
            st.builds(OtherHost, hostname=names, addresses=st.lists(addresses, max_size=2).map(tuple)),
            max_size=3,
        ).map(tuple),
    ),
    survey=st.none() | st.text(max_size=5).map(NoAnswer) | a_survey,
    away=st.builds(Away, changing=st.frozensets(names), in_maintenance=st.frozensets(names, max_size=1)),
    credentials=st.builds(Credentials, password=st.booleans(), token=st.booleans(), ssh_key=st.booleans()),
    choices=st.builds(RebuildChoices, drain=st.booleans(), keep_entry=st.booleans()),
)


@given(a_situation)
def test_random_facts_have_a_result(facts: RebuildFacts) -> None:
    """Without an exception. It is blocked exactly if one check blocks."""
    report: PreflightReport = run_checks(facts)
    blockers = [check for check in report.checks if check.result in (BLOCKED, UNKNOWN)]
    assert (report.verdict is BLOCKED) == bool(blockers)
    assert tuple(blockers) == report.blockers
    assert set(report.final_blockers) <= set(blockers)
    assert len({check.name for check in report.checks}) == len(report.checks)
    assert all(check.message for check in report.checks)


@given(a_situation)
def test_unknown_facts_never_pass(facts: RebuildFacts) -> None:
    """If a check needs them, whatever the other facts are."""
    results = {check.name: check.result for check in run_checks(facts).checks}
    if isinstance(facts.survey, NoAnswer):
        assert results["cluster"] is UNKNOWN
    if isinstance(facts.survey, Survey) and facts.cluster_node is not None:
        for field, name in SEEN_BY.items():
            if getattr(facts.survey, field) is None and (facts.is_online or field != "tasks"):
                assert results[name] is UNKNOWN
    if (
        isinstance(facts.survey, Survey)
        and facts.cluster is not None
        and "qdevice_votes" in facts.survey.unseen
    ):
        assert results["qdevice"] is UNKNOWN
    if facts.hardware is None and not isinstance(facts.plan, NoPlan):
        assert results["disks"] is results["nic"] is WARNING


@given(a_situation)
def test_no_node_leaves_without_quorum(facts: RebuildFacts) -> None:
    """This cannot be overridden. Exception: a cluster of two whose expected votes can be lowered."""
    if facts.cluster is None or facts.cluster_node is None:
        return
    results = {check.name: check for check in run_checks(facts).checks}
    others = [node for node in facts.cluster.nodes if not facts.is_this_host(node.name)]
    if facts.cluster.spare_votes({facts.name}) >= 0 and facts.cluster.quorate and others:
        return
    if not facts.cluster.quorate or not all(node.online for node in others):
        assert results["quorum"].blocks
        assert results["quorum"].final
    else:
        assert results["quorum"].blocks or facts.credentials.ssh_key


@given(a_situation)
def test_a_passed_preflight_leads_to_the_end(facts: RebuildFacts) -> None:
    """After other operations have ended, the node can leave and join."""
    checks = {check.name: check for check in run_checks(facts).checks}
    cluster = facts.cluster
    if cluster is None:
        return
    can_lower = facts.credentials.ssh_key and not facts.choices.keep_entry
    if "quorum" in checks:
        found = quorum_without(cluster.with_off(facts.others_off), facts.name, can_lower_expected=can_lower)
        assert checks["quorum"].blocks != found.allows_change, found
    if "joining" in checks and facts.cluster_node is None and not checks["joining"].blocks:
        assert obstacle(cluster, facts.name, (), votes=1) is None


def test_every_optional_field_of_the_survey_is_checked() -> None:
    """A new field needs a check."""
    optional = {field.name for field in fields(Survey) if "None" in str(field.type)}
    assert optional - {"cluster"} == set(SEEN_BY)
