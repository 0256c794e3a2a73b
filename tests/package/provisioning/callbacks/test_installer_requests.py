"""Answer files: which machine gets one, how often, and that the state is saved before the response."""

import json
import re
import tomllib
from collections.abc import AsyncIterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from ipaddress import IPv4Address, ip_address
from pathlib import Path
from typing import NoReturn

import pytest
import trio
import trio.testing
from attrs import evolve

from deploy.lab.machine.answer_file.answer_rules import check_answer
from deploy.lab.machine.hardware import gpu_node
from deploy.lab.machine.reports import install_report, system_information
from package.provisioning.callbacks.installer_calls import MAC, SERVER_TYPES, posted, start_rebuild
from package.provisioning.callbacks.installer_calls import parts as parts
from provd.baremetal.images.drivers import DRIVERS
from provd.baremetal.live_system.system import build_system
from provd.config.provisioning import Unknown
from provd.domain.activity import Activity, Event
from provd.domain.baremetal.hardware import Disk, Link
from provd.domain.baremetal.identity import HostIdentity, parse_label
from provd.domain.errors import BadDocument, Conflict, Invalid, MachineRefused, StoreError, StoreUnavailable
from provd.domain.hosts import Host, HostId, HostOptions, LocalBoot, Mac
from provd.domain.lifecycle import Boots, State
from provd.domain.operations import Kind
from provd.domain.text.secrets import Secret
from provd.operations.sequence import Sequencer
from provd.parts import Parts
from provd.provisioning.callbacks.identity_check import MachineIdentity
from provd.provisioning.hosts.register import HostDefinition
from provd.provisioning.rebuild.options import RebuildOptions
from provd.provisioning.rebuild.start import RebuildRequest
from provd.provisioning.rebuild.steps import join
from provd.store import activity, hosts, images, operations
from provd.store.baremetal import hardware, identities
from provd.store.database import now, timestamp
from provd.store.images import NewImage
from provd.wiring import open_parts
from support.disk_trouble import locked
from support.example_config import example_config


def token_in(answer: bytes) -> Secret:
    """The machine token."""
    return Secret(tomllib.loads(answer.decode())["post-installation-webhook"]["auth-token"])


def script_token_in(answer: bytes) -> Secret:
    url: str = tomllib.loads(answer.decode())["first-boot"]["url"]
    return Secret(url.partition("token=")[2])


async def test_after_the_answer_the_machine_boots_its_local_disk(parts: Parts) -> None:
    """The installer cannot start a second time."""
    host = await start_rebuild(parts)
    assert "proxmox-start-auto-installer" in await parts.provisioning.callbacks.boot_scripts.script(
        str(MAC), "192.0.2.9", None
    )
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    assert parts.app_state.host(host.id).state is State.INSTALLING
    assert "proxmox-start-auto-installer" not in await parts.provisioning.callbacks.boot_scripts.script(
        str(MAC), "192.0.2.9", None
    )


async def test_the_server_type_has_more_arguments_for_the_kernel(parts: Parts) -> None:
    """For iPXE and for GRUB."""
    types = SERVER_TYPES.replace("display_name", "installer_arguments: [nomodeset], display_name")
    parts.server_types.path.write_text(types)
    assert parts.server_types.reload()
    await start_rebuild(parts, booted=False)
    ipxe = await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None)
    assert re.search(r"^kernel \S+/vmlinuz .* proxmox-start-auto-installer nomodeset ", ipxe, re.MULTILINE)
    grub = await parts.provisioning.callbacks.boot_scripts.grub_script(str(MAC), "192.0.2.9")
    assert re.search(r"if linux \S+/vmlinuz .* proxmox-start-auto-installer nomodeset;", grub)


async def test_grub_gets_the_installer_until_the_answer(parts: Parts) -> None:
    """With Secure Boot, GRUB fetches its script instead of iPXE."""
    host = await start_rebuild(parts, booted=False)
    assert "proxmox-start-auto-installer" in await parts.provisioning.callbacks.boot_scripts.grub_script(
        str(MAC), "192.0.2.9"
    )
    assert parts.app_state.host(host.id).state is State.PXE_BOOTED
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    assert "linux" not in await parts.provisioning.callbacks.boot_scripts.grub_script(str(MAC), "192.0.2.9")
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.boot_scripts.grub_script("02:00:00:00:00:99", "192.0.2.9")


async def test_sends_no_answer_if_the_database_is_full(parts: Parts) -> None:
    """The host keeps its state, and its disk is not erased."""
    host = await start_rebuild(parts)
    # The database cannot grow, and the pages of the activity table are full. Each answer adds a row to it.
    await parts.store.write(lambda db: db.execute("PRAGMA max_page_count = 1").fetchone())
    filler = (
        "INSERT INTO activity (at, event, level, message) VALUES ('', '', 'info', hex(randomblob(:size)))"
    )
    for size in (2000, 200, 20, 2):
        with suppress(StoreError):
            while True:
                await parts.store.write(lambda db, size=size: db.execute(filler, {"size": size}))
    with pytest.raises(StoreError):
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    assert parts.app_state.host(host.id).state is State.PXE_BOOTED


async def test_only_one_of_two_machines_with_the_same_mac_gets_an_answer(parts: Parts) -> None:
    """Even if both send their requests at the same time."""
    await start_rebuild(parts)
    answers: list[bytes] = []
    refused: list[str] = []

    async def ask(serial: str) -> None:
        try:
            answers.append(
                await parts.provisioning.callbacks.installer_requests.answer(
                    posted(MAC, serial=serial), f"192.0.2.{len(serial)}"
                )
            )
        except MachineRefused as exc:
            refused.append(str(exc))

    async with trio.open_nursery() as nursery:
        for number in range(1, 11):
            nursery.start_soon(ask, "x" * number)
    assert len(answers) == 1
    assert len(refused) == 9


async def test_repeats_the_answer_a_few_times(parts: Parts) -> None:
    """The same bytes to the same machine and address, up to three times within two minutes."""
    host = await start_rebuild(parts)
    first = await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    for body, address in ((posted(MAC), "192.0.2.10"), (posted(MAC, serial="other"), "192.0.2.9")):
        with pytest.raises(MachineRefused):
            await parts.provisioning.callbacks.installer_requests.answer(body, address)
    for _ in range(2):
        assert await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9") == first
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    assert parts.app_state.host(host.id).state is State.INSTALLING


async def test_after_two_minutes_an_answer_is_not_sent_again(parts: Parts) -> None:
    """The machine may have restarted since then."""
    await start_rebuild(parts)
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    long_ago = timestamp(now() - timedelta(seconds=121))
    await parts.store.write(lambda db: db.execute("UPDATE operations SET answered_at = ?", (long_ago,)))
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")


@pytest.mark.parametrize("booted", [False, None])
async def test_only_a_machine_with_the_boot_script_gets_an_answer(parts: Parts, booted: bool | None) -> None:
    """Not a registered host, nor one that has not loaded its boot script."""
    if booted is None:
        host = await parts.provisioning.registry.register(
            HostDefinition(mac=MAC, server_type="nuc"), "a test"
        )
    else:
        host = await start_rebuild(parts, booted=False)
    before = host.state
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    assert parts.app_state.host(host.id).state is before


async def test_a_machine_with_the_macs_of_two_hosts_gets_no_answer(parts: Parts) -> None:
    """A NIC moved to another machine must not decide whose disk is erased."""
    other = Mac("02:00:00:00:00:02")
    await start_rebuild(parts)
    await start_rebuild(parts, other)
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC, other), "192.0.2.9")


async def test_an_unregistered_machine_gets_no_answer(parts: Parts) -> None:
    """It is listed as discovered."""
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.boot_scripts.script(
            str(MAC).replace(":", "-").upper(), "192.0.2.77", None
        )
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.78")
    await parts.baremetal.boot_tracker.discovered_machines.write()
    (seen,) = parts.store.read(hosts.sightings)
    assert seen.mac == MAC
    assert seen.address == "192.0.2.78"
    assert seen.times == 2


async def test_other_hardware_gets_no_answer_until_an_operator_accepts_it(parts: Parts) -> None:
    """Its disk is not changed, and the known machine can still be installed."""
    host = await start_rebuild(parts)
    known = HostIdentity(known=parse_label("G6TN001"), confirmed=True)
    await parts.store.write(lambda db: identities.put(db, host.id, known))
    outsider = posted(MAC, serial="G6TN002")
    for _ in range(2):
        with pytest.raises(MachineRefused):
            await parts.provisioning.callbacks.installer_requests.answer(outsider, "192.0.2.9")
    warnings = parts.store.read(lambda db: activity.latest(db, 10, host_id=host.id))
    assert [line.event for line in warnings].count(Event.HOST_OTHER_MACHINE) == 1
    seen = parts.store.read(lambda db: identities.get(db, host.id)).undecided
    assert seen is not None
    with pytest.raises(Conflict):
        await parts.provisioning.registry.decide_machine(host.id, "another", "a test", accept=True)

    await parts.provisioning.registry.decide_machine(host.id, seen.key, "a test", accept=False)
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(outsider, "192.0.2.9")
    assert parts.app_state.host(host.id).state is State.PXE_BOOTED

    await parts.provisioning.registry.decide_machine(host.id, seen.key, "a test", accept=True)
    assert await parts.provisioning.callbacks.installer_requests.answer(outsider, "192.0.2.9")
    assert parts.store.read(lambda db: identities.get(db, host.id)).undecided is None


async def test_a_discovered_machine_is_known_after_its_registration(parts: Parts) -> None:
    """Another one with its MAC is not erased. The known one is, but joins only after a confirmation."""
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None, "G6TN001")
    await parts.baremetal.boot_tracker.discovered_machines.write()
    host = await start_rebuild(parts)
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(
            posted(MAC, serial="G6TN002"), "192.0.2.66"
        )
    assert await parts.provisioning.callbacks.installer_requests.answer(
        posted(MAC, serial="G6TN001"), "192.0.2.9"
    )
    assert not parts.store.read(lambda db: identities.get(db, host.id)).established


async def test_the_known_machine_is_installed_after_a_wrong_request(parts: Parts) -> None:
    host = await start_rebuild(parts)
    known = HostIdentity(known=parse_label("G6TN001"), confirmed=True)
    await parts.store.write(lambda db: identities.put(db, host.id, known))
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(
            posted(MAC, serial="G6TN002"), "192.0.2.66"
        )
    assert await parts.provisioning.callbacks.installer_requests.answer(
        posted(MAC, serial="G6TN001"), "192.0.2.9"
    )
    assert parts.store.read(identities.undecided) == {}


async def test_two_machines_with_one_mac_raise_an_alarm(parts: Parts) -> None:
    """The second gets no answer. The first has to be confirmed, although it knew the serial number."""
    host = await start_rebuild(parts)
    known = HostIdentity(known=parse_label("G6TN001"), confirmed=True)
    await parts.store.write(lambda db: identities.put(db, host.id, known))
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC, serial="G6TN001"), "192.0.2.66")
    assert parts.store.read(lambda db: identities.get(db, host.id)).established
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(
            posted(MAC, serial="G6TN002"), "192.0.2.9"
        )
    assert parts.app_state.host(host.id).state is State.INSTALLING
    identity = parts.store.read(lambda db: identities.get(db, host.id))
    assert not identity.established
    assert identity.undecided is not None
    assert identity.undecided.serials == ("G6TN001",)
    [alarm, *_] = parts.store.read(lambda db: activity.latest(db, 1, host_id=host.id))
    assert alarm.event == Event.HOST_SECOND_MACHINE
    assert "192.0.2.66" in alarm.message
    assert "G6TN002" in alarm.message


async def test_a_wrong_request_does_not_end_the_rebuild(parts: Parts) -> None:
    """The history has the reason, a few times per minute, and the real machine gets its answer."""
    host = await start_rebuild(parts)
    for number in range(20):
        with pytest.raises(MachineRefused):
            await parts.provisioning.callbacks.installer_requests.answer(
                posted(MAC, release="8.2"), f"192.0.2.{number + 10}"
            )
    found = [line for line in await messages(parts) if "requested an answer file and was rejected" in line]
    assert len(found) == 5
    assert "8.2" in found[0]
    assert await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    assert parts.app_state.host(host.id).state is State.INSTALLING


async def test_warns_if_the_installer_may_select_another_nic(parts: Parts) -> None:
    """With DHCP, it decides which NIC becomes the management interface."""
    first = MAC
    second = Mac("02:00:00:00:00:02")
    router = Mac("02:00:00:00:00:03")
    host = await start_rebuild(parts)
    for asked_from, warned in ((first, False), (second, True), (router, False)):
        if parts.app_state.host(host.id).state is not State.PXE_BOOTED:
            (operation,) = parts.store.read(operations.active)
            await parts.operations.cancel(operation.id, "a test")
            await parts.operations.start(host.id, Kind.REBUILD, "a test")
            await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None)
        parts.baremetal.boot.neighbours.on_contact(IPv4Address("192.0.2.9"), asked_from)
        await parts.provisioning.callbacks.installer_requests.answer(posted(first, second), "192.0.2.9")
        (operation,) = parts.store.read(operations.active)
        messages = parts.store.read(lambda db, id_=operation.id: activity.latest(db, 10, operation_id=id_))
        doubts = [line for line in messages if "asked from enp3s0 (02:00:00:00:00:02)" in line.message]
        assert bool(doubts) is warned
        if warned:
            sent = next(line for line in messages if line.message.startswith("answer file sent"))
            assert doubts[0].id < sent.id


async def test_fails_if_the_installer_selected_another_nic(parts: Parts) -> None:
    """With DHCP, it selects the one with the default route."""
    tower = gpu_node(str(MAC), "192.0.2.9")
    tower = evolve(tower, nics=tower.nics[::-1])
    host = await start_rebuild(parts)
    body = json.dumps(system_information(tower, "9.2")).encode()
    answer = await parts.provisioning.callbacks.installer_requests.answer(body, "192.0.2.9")
    order = check_answer(answer.decode(), "9.2", tower)
    report = install_report(order, tower, "9.2", machine_id="", host_keys={})
    await parts.provisioning.callbacks.installer_requests.reports.installed(
        host.id, token_in(answer), json.dumps(report).encode()
    )
    assert parts.app_state.host(host.id).state is State.FAILED
    [over] = parts.store.read(lambda db: operations.latest(db, 9))
    assert f"its management interface is {tower.nics[0].mac} instead of {MAC}" in over.detail


async def test_does_not_send_an_invalid_answer(tmp_path: Path) -> None:
    """The final check has the reason, and the disk is not changed."""
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    config = evolve(config, install=evolve(config.install, keyboard="us"))
    async with open_parts(config, {}) as parts:
        host = await start_rebuild(parts)
        with pytest.raises(MachineRefused):
            await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
        last = (await messages(parts))[-1]
        assert "the installer would reject the answer file: global.keyboard: 'us' is not" in last
        assert parts.store.read(lambda db: hardware.get(db, host.id)) is None


async def test_a_token_is_valid_for_one_host_and_operation(parts: Parts) -> None:
    """All invalid tokens get the same error."""
    host = await start_rebuild(parts)
    other = await start_rebuild(parts, Mac("02:00:00:00:00:02"))
    answer = await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    script = script_token_in(answer)
    token = token_in(answer)
    assert token.reveal().encode() in parts.provisioning.callbacks.installer_requests.first_boot_script(
        host.id, script, "192.0.2.9"
    )
    for host_id, wrong in ((other.id, token), (host.id, script), (host.id, Secret("")), (HostId(99), token)):
        with pytest.raises(MachineRefused):
            await parts.provisioning.callbacks.installer_requests.reports.installed(host_id, wrong, b"{}")
        with pytest.raises(MachineRefused):
            await parts.provisioning.callbacks.installer_requests.reports.installed(
                host_id, Secret(""), json.dumps({"token": wrong.reveal()}).encode()
            )
        with pytest.raises(MachineRefused):
            await parts.provisioning.callbacks.installer_requests.reports.phoned_home(host_id, wrong, b"{}")
    for host_id, wrong in ((other.id, script), (host.id, token), (host.id, Secret("")), (HostId(99), script)):
        with pytest.raises(MachineRefused):
            parts.provisioning.callbacks.installer_requests.first_boot_script(host_id, wrong, "192.0.2.9")
    (operation, _) = parts.store.read(operations.active)
    await parts.operations.cancel(operation.id, "a test")
    with pytest.raises(MachineRefused):
        parts.provisioning.callbacks.installer_requests.first_boot_script(host.id, script, "192.0.2.9")


async def test_a_cancelled_installation_gets_no_first_boot_script(
    parts: Parts, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also during the clean-up. Without the script, the installer stops before it changes a disk."""
    cleaning = trio.Event()

    async def wait(*_: object) -> NoReturn:
        cleaning.set()
        await trio.sleep_forever()

    monkeypatch.setattr(Sequencer, "undo", wait)
    host = await start_rebuild(parts)
    script = script_token_in(
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    )
    [operation] = parts.store.read(operations.active)
    async with trio.open_nursery() as nursery:
        nursery.start_soon(parts.operations.cancel, operation.id, "a test")
        await cleaning.wait()
        with pytest.raises(MachineRefused):
            parts.provisioning.callbacks.installer_requests.first_boot_script(host.id, script, "192.0.2.9")
        nursery.cancel_scope.cancel()


async def test_the_ssh_key_is_valid_for_a_day_after_the_answer(parts: Parts) -> None:
    """However long the rebuild waited before."""
    host = await start_rebuild(parts)
    before = timestamp(now() - timedelta(days=3))
    await parts.store.write(lambda db: db.execute("UPDATE operations SET started_at = ?", (before,)))
    answer = await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    script = parts.provisioning.callbacks.installer_requests.first_boot_script(
        host.id, script_token_in(answer), "192.0.2.9"
    )
    found = re.search(rb"key_expires=(\d+)", script)
    assert found is not None
    expires = datetime.fromtimestamp(int(found[1]), UTC)
    assert timedelta(hours=23) < expires - now() <= timedelta(days=1)


async def test_a_token_in_a_url_expires(parts: Parts) -> None:
    """The installer prints the URL. It is valid for some minutes and one address."""
    host = await start_rebuild(parts)
    answer = await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    script = script_token_in(answer)
    token = token_in(answer)
    document = tomllib.loads(answer.decode())
    assert token.reveal() not in document["post-installation-webhook"]["url"] + document["first-boot"]["url"]
    with pytest.raises(MachineRefused):
        parts.provisioning.callbacks.installer_requests.first_boot_script(host.id, script, "192.0.2.10")
    parts.provisioning.callbacks.installer_requests.first_boot_script(host.id, script, "192.0.2.9")
    at = timestamp(now() - timedelta(minutes=5, seconds=1))
    await parts.store.write(lambda db: db.execute("UPDATE operations SET answered_at = ?", (at,)))
    with pytest.raises(MachineRefused):
        parts.provisioning.callbacks.installer_requests.first_boot_script(host.id, script, "192.0.2.9")


@pytest.mark.parametrize("release", ["9.1", "9.2"])
async def test_the_report_needs_a_token(parts: Parts, release: str) -> None:
    """In the URL before PVE 9.2, in the body since then."""
    host = await start_rebuild(parts)
    answer = await parts.provisioning.callbacks.installer_requests.answer(
        posted(MAC, release=release), "192.0.2.9"
    )
    webhook = tomllib.loads(answer.decode())["post-installation-webhook"]
    in_url = Secret(webhook["url"].partition("?token=")[2])
    assert bool(in_url) is (release == "9.1")
    report = json.loads(installed_report("/dev/nvme0n1"))
    if "auth-token" in webhook:
        report["token"] = webhook["auth-token"]
    await parts.provisioning.callbacks.installer_requests.reports.installed(
        host.id, in_url, json.dumps(report).encode()
    )
    assert parts.app_state.host(host.id).state is State.INSTALLED


async def test_deletes_encrypted_secrets_from_disk(parts: Parts) -> None:
    """After the operation, no page of the database or its log contains them."""
    await start_rebuild(parts)
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    (operation,) = parts.store.read(operations.active)
    key = parts.store.read(lambda db: operations.key(db, operation.id))
    answer = parts.store.read(lambda db: operations.answer(db, operation.id))
    assert key is not None
    assert answer is not None

    def kept() -> bytes:
        return b"".join(file.read_bytes() for file in parts.store.path.parent.glob("provd.db*"))

    assert key.sealed in kept()
    await parts.operations.cancel(operation.id, "a test")
    assert key.sealed not in kept()
    assert answer.sealed[:64] not in kept()


async def test_a_host_without_an_answer_accepts_no_token(parts: Parts) -> None:
    """Not even an empty one."""
    host = await start_rebuild(parts)
    operation = parts.store.read(lambda db: operations.active_on(db, host.id))
    assert operation is not None
    for token in (Secret(""), parts.provisioning.callbacks.installer_requests.tokens.script(operation)):
        with pytest.raises(MachineRefused):
            parts.provisioning.callbacks.installer_requests.first_boot_script(host.id, token, "192.0.2.9")


async def test_an_invalid_report_changes_nothing(parts: Parts) -> None:
    """Even with a valid token. The response has the error."""
    host = await start_rebuild(parts)
    token = token_in(await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9"))
    for body in (b"", b"[]", b'{"fqdn": 7}', b"\xff"):
        with pytest.raises(BadDocument):
            await parts.provisioning.callbacks.installer_requests.reports.installed(host.id, token, body)
        with pytest.raises(BadDocument):
            await parts.provisioning.callbacks.installer_requests.reports.phoned_home(host.id, token, body)
    assert parts.app_state.host(host.id).state is State.INSTALLING


def installed_report(*disks: str) -> bytes:
    """The request of the installer at its end, with these devices."""
    document = {
        "fqdn": "nuc1.lab.example",
        "product": {"version": "9.2.1"},
        "ssh-public-host-keys": {},
        "disks": [{"size": 1, "udev-properties": {"DEVNAME": disk}} for disk in disks],
    }
    return json.dumps(document).encode()


HOST_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE"


def first_boot_report(host: Host, ip: str) -> bytes:
    """The request of the first-boot script."""
    document = {
        "ip": ip,
        "uuid": "4c4c4544-0042-3510-8052-b4c04f4d3132",
        "mac": str(MAC),
        "hostname": host.hostname,
        "host_keys": [HOST_KEY],
        "reboot_needed": False,
    }
    return json.dumps(document).encode()


async def test_stores_the_reported_hardware(parts: Parts) -> None:
    """NICs from the first request, disks from the installer's report. Both are kept after the operation."""
    host = await start_rebuild(parts)
    assert parts.store.read(lambda db: hardware.get(db, host.id)) is None
    token = token_in(await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9"))
    asked = parts.store.read(lambda db: hardware.get(db, host.id))
    assert asked is not None
    assert asked.hardware.product == "NUC"
    assert asked.hardware.links == (Link("enp2s0", MAC),)
    assert asked.hardware.disks is None
    await parts.provisioning.callbacks.installer_requests.reports.installed(
        host.id, token, installed_report("/dev/nvme0n1")
    )
    (operation,) = parts.store.read(operations.active)
    await parts.operations.cancel(operation.id, "a test")

    for serial, known in (("G6", (Disk(device="/dev/nvme0n1"),)), ("another", None)):
        await parts.operations.start(host.id, Kind.REBUILD, "a test")
        await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None)
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC, serial=serial), "192.0.2.9")
        kept = parts.store.read(lambda db: hardware.get(db, host.id))
        assert kept is not None
        assert kept.hardware.disks == known, "the disks of another machine are not its own"
        (operation,) = parts.store.read(operations.active)
        await parts.operations.cancel(operation.id, "a test")
    await parts.provisioning.registry.remove(host.id, "a test")
    assert parts.store.read(lambda db: hardware.get(db, host.id)) is None


async def test_reports_other_hardware_than_before(parts: Parts, monkeypatch: pytest.MonkeyPatch) -> None:
    """At the first boot, when everything is known."""
    monkeypatch.setattr(join, "HOST_SECONDS", 0.1)  # no SSH server answers

    def told() -> list[Activity]:
        return parts.store.read(lambda db: activity.with_events(db, 0, [Event.HOST_HARDWARE_CHANGED], 9))

    host = await start_rebuild(parts)
    for memory, disks in ((32_029, ["/dev/sda"]), (15_893, ["/dev/sda", "/dev/sdb"])):
        await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None)
        token = token_in(
            await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
        )
        await parts.provisioning.callbacks.installer_requests.reports.installed(
            host.id, token, installed_report(*disks)
        )
        report = json.loads(first_boot_report(host, "127.0.0.1"))
        assert told() == []
        body = json.dumps(report | {"memory_mib": memory}).encode()
        await parts.provisioning.callbacks.installer_requests.reports.phoned_home(host.id, token, body)
        (operation,) = parts.store.read(operations.active)
        await parts.operations.cancel(operation.id, "a test")
        await parts.operations.start(host.id, Kind.REBUILD, "a test")
    (line,) = told()
    assert line.message.endswith(": 16 GiB less memory; new disk /dev/sdb")
    assert line.host_id == host.id


async def test_only_the_first_report_sets_the_address(parts: Parts) -> None:
    """Later ones, also with other host keys, are only logged."""
    host = await start_rebuild(parts)
    token = token_in(await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9"))
    await parts.provisioning.callbacks.installer_requests.reports.phoned_home(
        host.id, token, first_boot_report(host, "192.0.2.21")
    )
    await parts.provisioning.callbacks.installer_requests.reports.phoned_home(
        host.id, token, first_boot_report(host, "192.0.2.66")
    )
    assert parts.app_state.host(host.id).ip == ip_address("192.0.2.21")
    assert parts.store.read(lambda db: hosts.host_keys(db, host.id)) == (HOST_KEY,)


@pytest.mark.parametrize("reported", [True, False])
async def test_the_first_boot_report_adds_missing_host_keys(parts: Parts, reported: bool) -> None:
    """If the installer's report was lost or had no valid key."""
    host = await start_rebuild(parts)
    token = token_in(await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9"))
    if reported:
        await parts.provisioning.callbacks.installer_requests.reports.installed(
            host.id, token, installed_report("/dev/nvme0n1")
        )
        assert parts.app_state.host(host.id).state is State.INSTALLED
    await parts.provisioning.callbacks.installer_requests.reports.phoned_home(
        host.id, token, first_boot_report(host, "192.0.2.21")
    )
    assert parts.store.read(lambda db: hosts.host_keys(db, host.id)) == (HOST_KEY,)


async def test_limits_the_activity_rows_of_a_boot_loop(parts: Parts) -> None:
    """One per minute if a host boots from its local disk."""
    await parts.provisioning.registry.register(HostDefinition(mac=MAC, server_type="nuc"), "a test")
    for _ in range(20):
        await parts.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None)
    assert await messages(parts) == ["192.0.2.9 fetched its boot script: local_disk"]


# --- a database that cannot be written ---


async def messages(parts: Parts) -> list[str]:
    """The activity messages about machines, including delayed ones."""
    assert await parts.app_state.write_pending()
    lines = parts.store.read(lambda db: activity.after(db, 0, 100))
    return [line.message for line in lines if line.event in ("host.script_fetched", "machine.turned_away")]


async def test_the_local_disk_boots_without_waiting_for_the_database(parts: Parts) -> None:
    """The activity row is written later."""
    host = await parts.provisioning.registry.register(HostDefinition(mac=MAC, server_type="nuc"), "a test")
    with locked(parts.store.path):
        assert ": nuc1 boots from its local disk" in await parts.provisioning.callbacks.boot_scripts.script(
            str(MAC), "192.0.2.9", None
        )
    assert parts.app_state.host(host.id).state is State.REGISTERED
    assert await messages(parts) == ["192.0.2.9 fetched its boot script: local_disk"]


async def test_rejects_a_machine_without_waiting_for_the_database(parts: Parts) -> None:
    """With the usual response."""
    await start_rebuild(parts)
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    with locked(parts.store.path):
        with pytest.raises(MachineRefused):
            await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.10")
        with pytest.raises(MachineRefused):
            await parts.provisioning.callbacks.boot_scripts.script("02:00:00:00:00:99", "192.0.2.11", None)
    assert "192.0.2.10 requested an answer file again and was rejected" in (await messages(parts))[-1]


@pytest.mark.parametrize("answered", [False, True])
async def test_a_cancelled_operation_offers_nothing(
    world: Parts, monkeypatch: pytest.MonkeyPatch, answered: bool
) -> None:
    """No script, files or answer, even before the cancel is saved."""
    monkeypatch.setattr("provd.operations.runner.ANSWER_SECONDS", 0.1)
    await import_image(world)
    host = await start_rebuild(world)
    operation = world.store.read(lambda db: operations.active_on(db, host.id))
    assert operation is not None
    token = world.baremetal.installer_access.base_url(operation).rpartition("/")[2]
    proof = bearer(world, host)
    if answered:
        await world.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9", proof)
    with locked(world.store.path):
        with pytest.raises(StoreUnavailable, match="is not saved yet"):
            await world.operations.cancel(operation.id, "a test")
        assert world.baremetal.boot_policy.policy(MAC).boots is Boots.LOCAL_DISK
        assert ": nuc1 boots from its local disk" in await world.provisioning.callbacks.boot_scripts.script(
            str(MAC), "192.0.2.9", None
        )
        assert world.baremetal.installer_access.find(token, "vmlinuz") is None
        with pytest.raises(MachineRefused):
            await world.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9", proof)


# --- images of our own ---

OLD_IPXE = "iPXE/1.0.0+git-20190125.36a4c85-5.1"
NEW_IPXE = "iPXE/1.21.1+git20250501.dad20602+dfsg-1"


@pytest.fixture
async def world(tmp_path: Path) -> AsyncIterator[Parts]:
    """A daemon with an image. Unregistered machines get a menu."""
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    config = evolve(
        config,
        proxmox=evolve(config.proxmox, installer_url=""),
        pxe=evolve(config.pxe, unknown=Unknown.MENU),
    )
    async with open_parts(config, {}) as parts:
        yield parts


async def import_image(parts: Parts, release: str = "9.2-1") -> None:
    image = NewImage(
        name=f"pve-{release}",
        product="pve",
        release=release,
        sha256="0" * 64,
        size=10_000,
        mode_offset=4096,
        prepared_sha256="1" * 64,
    )
    await parts.store.write(lambda db: images.add(db, image, now()))


def bearer(parts: Parts, host: Host) -> str:
    """The headers of the installer from the ISO of the host's operation."""
    operation = parts.store.read(lambda db: operations.active_on(db, host.id))
    assert operation is not None
    url_token = parts.baremetal.installer_access.base_url(operation).rpartition("/")[2]
    return f"Bearer provd:{url_token.rpartition('-')[0]}"


async def test_a_rebuild_needs_an_image(world: Parts) -> None:
    """The error says what to import."""
    host = await world.provisioning.registry.register(HostDefinition(mac=MAC, server_type="nuc"), "a test")
    with pytest.raises(Conflict, match="provd image import"):
        await world.operations.start(host.id, Kind.REBUILD, "a test")
    assert world.app_state.host(host.id).state is State.REGISTERED


async def test_an_old_ipxe_gets_a_merged_initrd(world: Parts) -> None:
    """On UEFI, Debian 12's iPXE supports only one initrd."""
    await import_image(world)
    host = await start_rebuild(world, booted=False)
    old = await world.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", OLD_IPXE)
    new = await world.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", NEW_IPXE)
    assert "initrd ${base}/installer.img" in old
    assert "initrd ${base}/proxmox.iso proxmox.iso" in new
    operation = world.store.read(lambda db: operations.active_on(db, host.id))
    assert operation is not None
    assert world.baremetal.installer_access.base_url(operation) in old
    assert await world.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", None) == old


async def test_an_active_rebuild_keeps_its_image(world: Parts) -> None:
    """When the default image changes."""
    await import_image(world)
    host = await start_rebuild(world)
    await import_image(world, "9.3-1")
    newer = world.store.read(lambda db: images.named(db, "pve-9.3-1"))
    await world.store.write(lambda db: images.set_default(db, newer.id))
    operation = world.store.read(lambda db: operations.active_on(db, host.id))
    assert operation is not None
    used = world.store.read(lambda db: operations.image_of(db, operation.id))
    assert used is not None
    assert world.store.read(lambda db: images.get(db, used)).release == "9.2-1"


async def test_a_mac_alone_gets_no_answer(world: Parts) -> None:
    """Since PVE 9.2, the installer must send the token from the ISO of the operation."""
    await import_image(world)
    host = await start_rebuild(world)
    for wrong in (None, "Bearer provd:1-00", "Basic x"):
        with pytest.raises(MachineRefused):
            await world.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9", wrong)
    assert world.app_state.host(host.id).state is State.PXE_BOOTED
    answer = await world.provisioning.callbacks.installer_requests.answer(
        posted(MAC), "192.0.2.9", bearer(world, host)
    )
    assert b"[global]" in answer
    assert world.app_state.host(host.id).state is State.INSTALLING


async def test_too_little_memory_is_a_warning(world: Parts) -> None:
    """The limits were measured on other machines."""
    await import_image(world)
    host = await world.provisioning.registry.register(HostDefinition(mac=MAC, server_type="nuc"), "a test")
    await world.store.write(lambda db: hosts.set_address(db, host.id, ip_address("192.0.2.9"), "an-id", 4096))
    await world.operations.start(host.id, Kind.REBUILD, "a test")
    messages = world.store.read(lambda db: activity.latest(db, 10, host_id=host.id))
    assert any("has 4096 MiB of memory" in line.message for line in messages)


async def test_an_unregistered_machine_gets_a_menu(world: Parts) -> None:
    """If configured. The menu can list the machine, but never install it."""
    script = await world.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", OLD_IPXE)
    assert "menu provd" in script
    assert "proxmox-start-auto-installer" not in script
    assert "listed" in world.provisioning.callbacks.boot_scripts.hello(
        str(MAC), "192.0.2.9", "NUC, serial G6\n"
    )
    await world.baremetal.boot_tracker.discovered_machines.write()
    (seen,) = world.store.read(hosts.sightings)
    assert seen.via == "asks to be registered: NUC, serial G6\\n"
    await world.provisioning.registry.register(HostDefinition(mac=MAC, server_type="nuc"), "a test")
    with pytest.raises(MachineRefused):
        world.provisioning.callbacks.boot_scripts.hello(str(MAC), "192.0.2.9", "again")


async def test_a_host_can_select_how_it_leaves_ipxe(world: Parts) -> None:
    """With `sanboot`, iPXE starts the disk itself."""
    options = HostOptions(local_boot=LocalBoot.SANBOOT)
    await world.provisioning.registry.register(
        HostDefinition(mac=MAC, server_type="nuc", options=options), "a test"
    )
    script = await world.provisioning.callbacks.boot_scripts.script(str(MAC), "192.0.2.9", NEW_IPXE)
    assert script.index("sanboot") < script.index("exit 1")


# --- the end of the offer ---


def what_boots(parts: Parts, host: Host) -> set[Boots | None]:
    """By DHCP and by the rule for scripts and images."""
    return {
        parts.baremetal.boot_policy.policy(MAC).boots,
        parts.app_state.boots(parts.app_state.host(host.id)),
    }


@pytest.mark.parametrize("booted", [False, True])
@pytest.mark.parametrize(
    "change",
    [
        "armed_until = '2026-01-01T00:00:00.000+00:00'",  # the time is over
        "state_since = '2999-01-01T00:00:00.000+00:00', armed_until = '2999-01-02T00:00:00.000+00:00'",
        "armed_until = NULL",
    ],
    ids=["over", "clock set back", "disarmed"],
)
async def test_no_installer_after_the_end_of_the_offer(
    parts: Parts, change: str, booted: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """DHCP, boot script and answer file start no installation, even before the rebuild times out."""

    async def run(*_: object) -> None:
        await trio.sleep_forever()

    monkeypatch.setattr(Sequencer, "run", run)
    host = await start_rebuild(parts, booted=booted)
    assert what_boots(parts, host) == {Boots.INSTALLER}
    await parts.store.write(lambda db: db.execute(f"UPDATE hosts SET {change}"))
    assert what_boots(parts, host) == {Boots.LOCAL_DISK}
    assert "auto-installer" not in await parts.provisioning.callbacks.boot_scripts.script(
        str(MAC), "192.0.2.9", None
    )
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    assert parts.app_state.host(host.id).state is (State.PXE_BOOTED if booted else State.PXE_READY)


async def test_an_answer_is_not_repeated_if_the_clock_was_set_back(parts: Parts) -> None:
    host = await start_rebuild(parts)
    await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    later = timestamp(now() + timedelta(days=1))
    await parts.store.write(lambda db: db.execute("UPDATE operations SET answered_at = ?", (later,)))
    with pytest.raises(MachineRefused):
        await parts.provisioning.callbacks.installer_requests.answer(posted(MAC), "192.0.2.9")
    assert parts.app_state.host(host.id).state is State.INSTALLING


async def test_a_restart_does_not_extend_the_offer(tmp_path: Path) -> None:
    """It ends when it was to end at the start of the rebuild: after the deadlines of both its states."""
    config = example_config(tmp_path, server_types=SERVER_TYPES)
    async with open_parts(config, {}) as parts:
        host = await start_rebuild(parts)
        allowed = config.deadlines.pxe_ready + config.deadlines.pxe_booted
        since = parts.store.read(lambda db: operations.active(db))[0].started_at
        assert host.armed_until == since + timedelta(seconds=allowed)
    async with open_parts(config, {}) as parts:
        parts.operations.resume()
        await trio.testing.wait_all_tasks_blocked()
        assert parts.app_state.host(host.id).armed_until == host.armed_until
        assert parts.baremetal.deadlines.due(host) <= host.armed_until


async def test_the_live_system_can_end_the_operation(world: Parts, monkeypatch: pytest.MonkeyPatch) -> None:
    """Only on the host's machine and with its token. Afterwards the installer is no longer offered."""
    await import_image(world)
    host = await start_rebuild(world)
    operation = world.store.read(lambda db: operations.active_on(db, host.id))
    assert operation is not None
    token = world.baremetal.installer_access.live_token(operation.id)
    for wrong, kind in ((Secret("guess"), "failed"), (token, "unknown")):
        with pytest.raises(MachineRefused):
            await world.provisioning.callbacks.live_reports.report(host.id, wrong, kind, b"")
    with monkeypatch.context() as other_machine:
        other_machine.setattr(MachineIdentity, "foreign_sender", lambda *_: Mac("02:00:00:00:00:66"))
        with pytest.raises(MachineRefused):
            await world.provisioning.callbacks.live_reports.report(
                host.id, token, "failed", b"a lie", "192.0.2.66"
            )
    await world.provisioning.callbacks.live_reports.report(host.id, token, "progress", b"Memory: 10 %")
    assert world.app_state.host(host.id).state is State.PXE_BOOTED
    await world.provisioning.callbacks.live_reports.report(host.id, token, "failed", b"Memory error at 1 GiB")
    over = world.store.read(lambda db: operations.get(db, operation.id))
    assert over.reason.cause == "Memory error at 1 GiB"
    assert world.app_state.boots(world.app_state.host(host.id)) is Boots.LOCAL_DISK
    with pytest.raises(MachineRefused):
        await world.provisioning.callbacks.live_reports.report(host.id, token, "progress", b"late")


async def test_a_hardware_test_runs_in_the_live_system(world: Parts) -> None:
    """Whatever boot loader starts it, and however often. The installer is offered for longer."""
    await import_image(world)
    directory = world.baremetal.image_jobs.library.files.of("pve-9.2-1")
    directory.mkdir(parents=True)
    for name in ("vmlinuz", "initrd.img", "proxmox.iso", DRIVERS):
        (directory / name).write_bytes(name.encode().ljust(10_000))
    ends = []
    for number, minutes in ((1, 0), (2, 60)):
        mac = Mac(f"02:00:00:00:00:0{number}")
        host = await world.provisioning.registry.register(
            HostDefinition(mac=mac, server_type="nuc"), "a test"
        )
        options = RebuildOptions(test_minutes=minutes)
        operation = await world.operations.start(host.id, Kind.REBUILD, "a test", options)
        armed_until = world.app_state.host(host.id).armed_until
        assert armed_until is not None
        ends.append(armed_until)
    assert ends[1] - ends[0] > timedelta(minutes=60)
    for _ in range(2):
        assert "live.img" in await world.provisioning.callbacks.boot_scripts.script(
            str(mac), "192.0.2.9", None
        )
        assert "live.img" in await world.provisioning.callbacks.boot_scripts.grub_script(
            str(mac), "192.0.2.9"
        )
    if world.baremetal.installer_access.live_system.problem:
        return
    served = world.baremetal.installer_access.find(
        world.baremetal.installer_access.base_url(operation).rpartition("/")[2], "live.img"
    )
    assert served is not None
    settings = served.file.parts[-1]
    assert isinstance(settings, bytes)
    for line in (b"task=test\n", b"seconds=3600\n"):
        assert line in settings


async def test_a_hardware_test_that_provd_cannot_offer(world: Parts) -> None:
    """The rebuild does not start without it."""
    host = await world.provisioning.registry.register(HostDefinition(mac=MAC, server_type="nuc"), "a test")
    with pytest.raises(Invalid, match="between 0 and 1440"):
        await world.provisioning.rebuild_starter.check(host.id, RebuildRequest(test_minutes=-1))
    world.baremetal.installer_access.live_system = build_system(Path("/missing"))
    with pytest.raises(Conflict, match="run `provd setup`"):
        await world.provisioning.rebuild_starter.check(host.id, RebuildRequest(test_minutes=10))


async def test_no_hardware_test_with_another_web_server(parts: Parts) -> None:
    """It does not have the live system."""
    host = await parts.provisioning.registry.register(HostDefinition(mac=MAC, server_type="nuc"), "a test")
    with pytest.raises(Conflict, match="machines download their installer from"):
        await parts.provisioning.rebuild_starter.check(host.id, RebuildRequest(test_minutes=10))
