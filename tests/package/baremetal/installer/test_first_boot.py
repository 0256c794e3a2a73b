"""The first-boot script, run by real shells in a directory that replaces `/`, with a real HTTP server."""

import json
import os
from collections.abc import Callable
from datetime import timedelta, timezone
from pathlib import Path

import pytest
import trio

from deploy.lab.machine.ssh.sshd import find_sshd
from package.baremetal.installer.first_boot_node import (
    EXPIRES,
    FILES,
    HOST_KEYS,
    KEY,
    PROGRAMS,
    STORED,
    TOKEN,
    UUID,
    Home,
    Node,
)
from package.baremetal.installer.first_boot_node import home as home
from package.baremetal.installer.first_boot_node import node as node
from provd.baremetal.installer.first_boot import TEMPLATE, build_first_boot_script, fill
from provd.baremetal.installer.reports import parse_phone_home
from provd.domain.errors import Invalid
from provd.domain.text.secrets import Secret
from support.tiers import needs

KEY_LINE = f'restrict,expiry-time="202601312205Z" {KEY}\n'


@pytest.mark.parametrize("shell", ["dash", "bash"])
async def test_adds_the_key_cleans_up_and_reports(node: Node, home: Home, shell: str) -> None:
    """The token is removed afterwards, and provd can parse the report."""
    node.install(home.url)
    said = await node.boot(shell)

    assert "reported to provd with the address 192.0.2.21" in said
    [request] = home.requests
    assert request.head.startswith("POST /api/hosts/1/phone-home HTTP/1.1")
    assert f"authorization: bearer {TOKEN.reveal()}" in request.head.lower()
    assert "content-type: application/json" in request.head.lower()
    call = parse_phone_home(request.body)
    assert str(call.ip) == "192.0.2.21"
    assert call.hardware_id == UUID
    assert set(call.host_keys) == set(HOST_KEYS.values())
    assert call.memory_mib == 15933
    assert call.firmware == "ANRPL357.0031.2023.1012.1141 10/12/2023"
    sent = json.loads(request.body)
    assert sent["hostname"] == "nuc1"
    assert json.loads(request.body)["mac"] == "1c:69:7a:aa:bb:cc"

    keys = node.root / "root/.ssh/authorized_keys2"
    assert keys.read_text() == KEY_LINE
    assert keys.stat().st_mode & 0o777 == 0o600
    assert keys.parent.stat().st_mode & 0o777 == 0o700
    assert not (node.root / "root/.ssh/authorized_keys").exists()
    assert node.read("etc/kernel/cmdline") == "root=ZFS=rpool/ROOT/pve-1 boot=zfs \n"
    assert node.read("etc/default/grub.d/installer.cfg") == 'GRUB_CMDLINE_LINUX="$GRUB_CMDLINE_LINUX "\n'
    assert node.calls() == ["update-grub ", "proxmox-boot-tool refresh"]
    assert TOKEN.reveal() not in said + "".join(node.noted("curl"))
    assert TOKEN.reveal() not in node.read(STORED)
    assert (node.root / STORED).stat().st_mode & 0o777 == 0o700


@needs("wget")
@pytest.mark.parametrize("missing", ["curl", "wget"])
@pytest.mark.parametrize("status", [200, 404, 503])
async def test_works_with_curl_or_wget(node: Node, home: Home, missing: str, status: int) -> None:
    """Both send the same report, hide the token from `ps`, and detect success, rejection and failure."""
    node.uninstall(missing)
    node.install(home.url)
    home.statuses = [status, 200]
    said = await node.boot()
    client = "curl" if missing == "wget" else "wget"
    assert len(home.requests) == len(node.noted(client)) == (2 if status == 503 else 1)
    assert ("rejected the report with HTTP 404" in said) is (status == 404)
    assert ("reported to provd" in said) is (status != 404)
    for request in home.requests:
        assert request.head.startswith("POST /api/hosts/1/phone-home HTTP/1.1")
        assert f"authorization: bearer {TOKEN.reveal()}" in request.head.lower()
        assert "content-type: application/json" in request.head.lower()
        assert parse_phone_home(request.body).hardware_id == UUID
    assert TOKEN.reveal() not in said + "".join(node.noted(client))
    assert not any(TOKEN.reveal().encode() in content for _, content in node.files().values())


@pytest.mark.parametrize("shell", ["dash", "bash"])
async def test_a_second_run_changes_nothing(node: Node, home: Home, shell: str) -> None:
    """After a power failure it only sends the report again."""
    node.install(home.url)
    await node.boot(shell)
    node.install(home.url)
    files = node.files()
    calls = node.calls()
    await node.boot(shell)
    assert [r.body for r in home.requests] == [home.requests[0].body] * 2
    assert {**node.files(), STORED: ()} == {**files, STORED: ()}
    assert node.calls() == calls


async def test_does_not_report_without_token(node: Node, home: Home) -> None:
    """A run after a successful report sends nothing."""
    node.install(home.url)
    await node.boot()
    await node.boot()
    assert len(home.requests) == 1


async def test_keeps_other_ssh_keys(node: Node, home: Home) -> None:
    """provd's own line is replaced, not duplicated."""
    node.write("root/.ssh/authorized_keys2", f'ssh-rsa AAAA admin\nrestrict,expiry-time="1" {KEY}', 0o600)
    node.install(home.url)
    await node.boot()
    assert node.read("root/.ssh/authorized_keys2") == f"ssh-rsa AAAA admin\n{KEY_LINE}"


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("root=x initrd=a quiet\n", "root=x quiet\n"),
        ("initrd=a\troot=x initrd=b initrd=c\n", "root=x \n"),
        ('A="initrd=\\boot\\a b"\n', 'A="b"\n'),
        ("A='b initrd=a'\n", "A='b '\n"),
        ("# initrd=a\nB=rdinitrd=a\n", "# initrd=a\nB=rdinitrd=a\n"),
        ("root=x noinitrd myinitrd=a\n", "root=x noinitrd myinitrd=a\n"),
        ('A="$A vmlinuz initrd=live.img nomodeset"', 'A="$A nomodeset"'),
        ('A="$A vmlinuz"\nroot=x vmlinuz\n', 'A="$A "\nroot=x \n'),
        ("a=vmlinuz /vmlinuz vmlinuz.b=1\n", "a=vmlinuz /vmlinuz vmlinuz.b=1\n"),
        ("initrd=a", "initrd=a"),  # nothing would be left: better not
    ],
)
async def test_removes_the_files_of_the_network_boot(node: Node, home: Home, before: str, after: str) -> None:
    """At any position. Other options and the file mode do not change."""
    for name in ("etc/default/grub.d/installer.cfg", "etc/kernel/cmdline"):
        (node.root / name).unlink()
    path = node.write("etc/default/grub", before, 0o640)
    node.install(home.url)
    await node.boot()
    assert path.read_text() == after
    assert path.stat().st_mode & 0o777 == 0o640
    assert bool(node.calls()) == (before != after)
    assert [p.name for p in path.parent.iterdir() if p.is_file()] == ["grub"]


EFIBOOTMGR = """\
#!/bin/sh
[ "$1" = -v ] || { echo "$3" >"$PROVD_ROOT/order"; exit; }
echo "BootOrder: $(cat "$PROVD_ROOT/order")
Boot0001* UEFI Disk\tPciRoot(0x0)/Pci(0x4,0x0)/NVMe(0x1,00-00-00-00-00-00-00-00)
Boot0002* PXE Device 1\tVenHw(3a191845-5f86-4e78-8fce-c4cff59f9daa)
Boot0005* proxmox\tHD(2,GPT,5c4cf4a0-0c1a-4cf3-9f4f-0d2f0a3a4b5c,0x800,0x200000)
Boot000A* UEFI PXEv4\tPciRoot(0x0)/Pci(0x3,0x0)/MAC(1c697aaabbcc,1)/IPv4(0.0.0.0,0,DHCP)"
"""


@pytest.mark.parametrize(
    ("were_first", "order"),
    [
        ((0xA,), "000A,0005,0002,0001"),
        ((0xA, 2), "000A,0002,0005,0001"),
        ((), "0005,000A,0002,0001"),
        ((1, 7), "0005,000A,0002,0001"),  # now a disk, and gone
    ],
)
async def test_makes_network_boot_first_only_if_it_was(node, home, were_first, order):
    node.write("usr/bin/efibootmgr", EFIBOOTMGR, 0o755)
    node.write("usr/bin/debconf-set-selections", '#!/bin/sh\ncat >"$PROVD_ROOT/debconf"\n', 0o755)
    node.write("debconf", "")
    node.write("order", "0005,000A,0002,0001")
    node.install(home.url, network_entries=were_first)
    await node.boot()
    assert node.read("order").strip() == order
    assert ("grub2/update_nvram boolean false" in node.read("debconf")) == order.startswith("000A")
    assert len(home.requests) == 1


@pytest.mark.parametrize(("present", "removed"), [("1", "-q -b 0002 -B\n"), ("", "")])
async def test_removes_boot_entries_of_erased_partitions(node, home, present, removed):
    """Only those of systemd-boot, and none if the partitions are unknown."""
    uuid = "5c4cf4a0-0c1a-4cf3-9f4f-0d2f0a3a4b5"
    names = ("Linux Boot Manager", "Linux Boot Manager", "Windows Boot Manager")
    entries = "\n".join(f"Boot000{n}* {name}\tHD(2,GPT,{uuid}{n},0x800)" for n, name in enumerate(names, 1))
    script = f'#!/bin/sh\n[ "$1" = -v ] && echo "{entries}" || echo "$*" >>"$PROVD_ROOT/removed"\n'
    node.write("usr/bin/efibootmgr", script, 0o755)
    node.write("usr/bin/lsblk", f"#!/bin/sh\necho {present and uuid + present}\n", 0o755)
    node.write("removed", "")
    node.install(home.url)
    await node.boot()
    assert node.read("removed") == removed


async def test_works_on_a_minimal_system(node: Node, home: Home) -> None:
    """Without boot loader files, programs or UUID. The MAC of the bridge's NIC identifies the host."""
    for name in (
        *(n for n in FILES if n.startswith(("etc/default", "etc/kernel", "sys/class/dmi", "proc"))),
    ):
        (node.root / name).unlink()
    for name in PROGRAMS:
        (node.root / "usr/sbin" / name).unlink()
    (node.root / "etc/hostname").unlink()
    node.install(home.url)
    await node.boot()
    assert parse_phone_home(home.requests[0].body).hardware_id == "mac-1c:69:7a:aa:bb:cc"


async def test_falls_back_to_the_address_in_the_routing_table(node: Node, home: Home) -> None:
    """If /etc/network/interfaces has no vmbr0."""
    node.write("etc/network/interfaces", "iface eno1 inet dhcp\n")
    tool = node.tools / "ip"
    tool.write_text('#!/bin/sh\necho "192.0.2.1 via 192.0.2.254 dev eno1 src 192.0.2.77 uid 0 \\\\ cache"\n')
    tool.chmod(0o755)
    node.install(home.url)
    await node.boot()
    assert str(parse_phone_home(home.requests[0].body).ip) == "192.0.2.77"


async def test_hostile_files_cannot_break_out_of_the_json(node: Node, home: Home) -> None:
    """For any file content, the report is one JSON object with the same keys."""
    evil = '","x":"$(touch /tmp/x)`id`\\"\x1b[31m\x01é'
    for name in ("etc/hostname", "sys/class/dmi/id/product_uuid", "sys/class/net/eno1/address"):
        node.write(name, f"{evil}\n{evil}")
    node.write("etc/ssh/ssh_host_ed25519_key.pub", f"{evil} {evil} {evil}\n{evil}")
    node.install(home.url)
    await node.boot()
    document = json.loads(home.requests[0].body)
    assert set(document) == {
        "ip",
        "uuid",
        "mac",
        "hostname",
        "host_keys",
        "gpus",
        "memory_mib",
        "firmware",
    }
    assert all(isinstance(key, str) for key in document["host_keys"])


@pytest.mark.parametrize("status", [500, 503, 301, 408, 429])
async def test_retries_the_report(node: Node, home: Home, status: int) -> None:
    """After server errors, with increasing delays."""
    home.statuses = [status] * 3 + [204]
    node.install(home.url)
    await node.boot()
    assert len(home.requests) == 4
    assert node.noted("sleep") == ["1", "2", "4"]
    assert TOKEN.reveal() not in node.read(STORED)


@pytest.mark.parametrize("status", [400, 401, 403, 404, 409, 410])
async def test_does_not_retry_a_rejected_report(node: Node, home: Home, status: int) -> None:
    """Neither now nor at the next boot."""
    home.statuses = [status]
    node.install(home.url)
    assert f"HTTP {status}" in await node.boot()
    await node.boot()
    assert len(home.requests) == 1


async def test_gives_up_if_provd_is_unreachable(node: Node) -> None:
    """After 15 minutes it exits with 0, keeps its token, and logs how to retry."""
    node.install("http://127.0.0.1:1/")
    said = await node.boot()
    assert 600 <= sum(map(int, node.noted("sleep"))) <= 1_000
    assert f"run {node.root / STORED}" in said
    assert TOKEN.reveal() in node.read(STORED)


# --- filling it in -----------------------------------------------------------------------------------


def built(**changes: object) -> bytes:
    values: dict[str, object] = {
        "phone_home_url": "http://192.0.2.5:8080/x",
        "token": TOKEN,
        "public_key_line": KEY,
        "key_expires": EXPIRES,
        "hostname": "nuc1",
    }
    build: Callable[..., bytes] = build_first_boot_script
    return build(**(values | changes))


def test_the_script_has_a_shebang_and_is_smaller_than_1_mib() -> None:
    """Requirements of the installer."""
    script = built()
    assert script.startswith(b"#!/bin/sh\n")
    assert len(script) < 64 * 1024
    assert b"@TOKEN@" in TEMPLATE.encode()
    assert b"@TOKEN@" not in script


@pytest.mark.parametrize(
    "changes",
    [
        {"token": Secret("")},
        {"token": Secret('a"\nurl = "file:///etc/shadow')},
        {"token": Secret("a b")},
        {"phone_home_url": "file:///etc/shadow"},
        {"phone_home_url": "http://x/\n"},
        {"public_key_line": "nonsense"},
        {"hostname": "a b"},
    ],
)
def test_rejects_invalid_values(changes: dict[str, object]) -> None:
    """Values that are unsafe for curl, sshd or a shell."""
    with pytest.raises(Invalid):
        built(**changes)


def test_the_key_expiry_is_the_same_in_any_time_zone() -> None:
    there = EXPIRES.astimezone(timezone(timedelta(hours=5, minutes=30)))
    assert built(key_expires=there) == built()


@pytest.mark.parametrize("shell", ["dash", "bash"])
@pytest.mark.parametrize(
    ("days_ahead", "expiry", "has_timer"),
    [(0.25, "202602010405Z", False), (5000, "203910102205Z", True), (-9000, "202601312205Z", True)],
)
async def test_the_key_works_for_a_day_whatever_the_clock_says(
    node, home, shell, days_ahead, expiry, has_timer
):
    node.write("root/.ssh/authorized_keys2", "ssh-rsa AAAA admin\n", 0o600)
    node.set_clock(EXPIRES + timedelta(days=days_ahead - 1))
    node.install(home.url)
    await node.boot(shell)
    assert node.read("root/.ssh/authorized_keys2").endswith(f'restrict,expiry-time="{expiry}" {KEY}\n')
    timers = [call.split() for call in node.calls() if call.startswith("systemd-run")]
    assert len(timers) == has_timer
    for _, _, delay, *command in timers:
        assert delay == "--on-active=86400"
        await trio.run_process(command)
        assert node.read("root/.ssh/authorized_keys2") == "ssh-rsa AAAA admin\n"


@pytest.mark.parametrize("shell", ["dash", "bash"])
async def test_every_value_is_one_shell_word(shell: str) -> None:
    """Including quotes, expansions, newlines and placeholders."""
    values = {"A": "'\"$(id)`id`\\n\n@B@", "B": "", "C": "*? ~ $HOME"}
    script = fill('printf "%s|%s|%s" @A@ @B@ @C@', values)
    done = await trio.run_process([shell, "-c", script], capture_stdout=True)
    assert done.stdout.decode() == "|".join(values.values())


@pytest.mark.parametrize(("template", "values"), [("@A@ @B@", {"A": ""}), ("@A@", {"A": "", "B": ""})])
def test_placeholders_and_values_must_match(template: str, values: dict[str, str]) -> None:
    """Otherwise `fill` raises KeyError."""
    with pytest.raises(KeyError):
        fill(template, values)


@needs("sshd")
@pytest.mark.parametrize(("port", "ports"), [(22, ["22"]), (2222, ["22", "2222"])])
async def test_sshd_listens_on_the_port_that_provd_uses(node, home, port, ports):
    main = node.write("etc/ssh/sshd_config", f"Include {node.root}/etc/ssh/sshd_config.d/*.conf\n#Port 22\n")
    node.write("usr/bin/systemctl", f'#!/bin/sh\necho "$*" >>{node.root}/calls\n', 0o755)
    node.install(home.url, ssh_port=port)
    await node.boot()
    key = node.root / "key"
    await trio.run_process(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key])
    if os.geteuid() == 0:
        Path("/run/sshd").mkdir(mode=0o755, exist_ok=True)
    shown = await trio.run_process([find_sshd(), "-T", "-f", main, "-h", key], capture_stdout=True)
    assert [line[5:] for line in shown.stdout.decode().splitlines() if line.startswith("port ")] == ports
    assert ("reload-or-restart ssh" in node.calls()) == (port != 22)
