"""The removal of old kernels, with the real apt and dpkg in a root directory of their own."""

import re
import shutil
from types import SimpleNamespace

import pytest
from attrs import evolve

from package.host_os.apt.debian_root import Debian
from package.operations.step_lab import context_on
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.operations import Outcome
from provd.domain.steps import StepRow
from provd.domain.updates.packages import Space, UpdateReport, Updates
from provd.host_os.apt import commands
from provd.host_os.apt.checks import check_obstacle
from provd.host_os.apt.replies import parse_updates
from provd.host_os.kernels import remove
from provd.store import steps
from provd.store.database import now
from provd.store.updates import pending as updates
from provd.updates.checks import NodeChecks
from provd.updates.kernel_alerts import old_kernel_alerts
from provd.updates.steps.old_kernels import REMOVE_KERNELS
from support.fake_root import FakeRoot
from support.tiers import needs

pytestmark = needs("apt-get", "dpkg", "dpkg-deb")


def release(number):
    return f"6.8.12-{number}-pve"


def image(number):
    return f"proxmox-kernel-{release(number)}-signed"


def headers(number):
    return f"proxmox-headers-{release(number)}"


class Node(FakeRoot):
    def set_up(self, count, running):
        self.debian = Debian(self.root)
        self.program("systemctl")
        self.program("apt-get", f'APT_CONFIG="$PROVD_ROOT/apt.conf" exec {shutil.which("apt-get")} "$@"')
        self.program("dpkg", f'exec {shutil.which("dpkg")} {" ".join(self.debian.options)} "$@"')
        self.put("proc/sys/kernel/osrelease", f"{release(running)}\n")
        for number in range(1, count + 1):
            name = image(number)
            self.put(f"{name}/boot/vmlinuz-{release(number)}", "")
            self.put(f"{name}/DEBIAN/postrm", '#!/bin/sh\n[ ! -e "$DPKG_ROOT/hook-fails" ]\n', 0o755)
            self.build(name, f"Provides: {name.removesuffix('-signed')}\n")

    def build(self, name, fields=""):
        control = f"Package: {name}\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: test\n"
        self.put(f"{name}/DEBIAN/control", control + fields)
        self.debian.run(f"dpkg-deb -Znone --build --nocheck {name} repository/{name}.deb")

    def install(self):
        self.debian.run("dpkg --install --recursive repository")
        return self.packages()

    def packages(self):
        return set(re.findall(r"(?m)^Package: (.*)", self.read("var/lib/dpkg/status")))

    async def report(self):
        return parse_updates(await self.run(commands.read_command(refresh=False)))


@pytest.fixture
def node(tmp_path):
    return Node(tmp_path / "node")


async def operation_on(parts, node, *earlier):
    context = await context_on(parts, node)

    async def put(found):
        report = UpdateReport(at=now(), updates=found)
        await parts.store.write(lambda db: updates.put_report(db, context.host_id, report))
        return found

    async def ask(host, *, refresh):
        return await put(await node.report())

    async def run(name, command, stdin, *, seconds):
        return await node.run(command, stdin)

    pending = SimpleNamespace(ask=ask, last=parts.updates.pending.last)
    context.services[NodeChecks] = SimpleNamespace(pending=pending)
    context.services.admin.ask = run
    for found in (*earlier, await node.report()):
        await put(found)
    return context


async def test_only_the_kernels_that_nothing_needs_are_removed(parts, node):
    node.set_up(13, running=10)
    for name in (headers(1), headers(6), headers(10), "proxmox-kernel-helper", "orphan"):
        node.build(name)
    node.build("proxmox-kernel-6.8", f"Depends: {image(5)} | proxmox-kernel-{release(5)}\n")
    node.build("proxmox-headers-6.8", f"Depends: {headers(6)}\n")
    before = node.install()
    await node.run(f"echo {image(4)} hold | dpkg --set-selections")
    node.put("var/lib/apt/extended_states", "Package: orphan\nAuto-Installed: 1\n")
    node.put("etc/kernel/proxmox-boot-pin", release(2))
    node.put("etc/kernel/proxmox-boot-manual-kernels", release(3))
    node.put(
        "etc/default/grub", f'#GRUB_DEFAULT="{release(1)}"\nGRUB_DEFAULT="1>gnulinux-{release(8)}-advanced"'
    )
    own = node.put("boot/vmlinuz-6.1.0-1-pve", "built by hand")
    context = await operation_on(parts, node, Updates(kernel=release(7)), NoAnswer("no response"))

    assert await REMOVE_KERNELS.do(context) == f"{release(1)}, {release(11)}"
    assert node.packages() == before - {image(1), headers(1), image(11)}
    assert own.exists()
    assert await REMOVE_KERNELS.do(context) == "there are none"
    node.debian.run("apt-get check")


async def test_a_failure_is_a_warning_whose_advice_works(parts, node):
    node.set_up(4, running=4)
    node.install()
    hook = node.put("hook-fails", "")
    said = await REMOVE_KERNELS.do(await operation_on(parts, node))
    assert "could not remove" in said
    assert image(1) in said

    assert remove.FINISH_REMOVAL in check_obstacle("pve1", await node.report()).advice

    hook.unlink()
    audit, purge = re.findall(r"`(.+?)`", remove.FINISH_REMOVAL)
    assert image(1) in node.debian.run(audit)
    node.debian.run(purge.replace("PACKAGE", image(1)))
    assert node.packages() == {*map(image, (2, 3, 4))}
    assert (await node.report()).apt_errors == ()


async def test_nothing_is_removed_in_doubt(parts, node):
    node.set_up(3, running=3)
    before = node.install()
    context = await operation_on(parts, node)
    old = (await node.report()).old_kernels
    assert len(old) == 1
    failed = StepRow(name="check_kernel", title="", phase="", outcome=Outcome.FAILED)
    await parts.store.write(lambda db: steps.put(db, context.operation.id, [failed]))
    await REMOVE_KERNELS.do(context)

    await remove.begin(node.run, "before-a-boot", release(2), old)
    with pytest.raises(ClusterFailed, match="another kernel"):
        await remove.wait(node.run, "before-a-boot")
    node.program("dpkg-query", "exit 2")
    assert (await node.report()).old_kernels == []
    assert node.packages() == before


async def test_the_advice_for_a_full_disk_works(parts, node):
    node.set_up(3, running=3)
    node.install()
    found = evolve(await node.report(), space=(Space("/boot", "1", 1 << 20),))
    [alert] = old_kernel_alerts((await context_on(parts, node)).host, found)
    node.debian.run(*re.findall(r"`(.+?)`", alert.action.advice))
    assert node.packages() == {image(2), image(3)}
