"""provd's commands for updates, with real apt, dpkg and dkms."""

import trio

from components.nodes.node import needs_nodes
from components.nodes.owner import CHANGES
from components.nodes.stand_ins import KERNEL, NEWER_KERNEL, NEWER_RELEASE, RELEASE
from components.nodes.updatable_node import customize
from components.nodes.updatable_node import node as node
from provd.domain.updates.observations import with_packages
from provd.domain.updates.packages import Package
from provd.domain.updates.results import UpdateResult
from provd.host_os.apt import commands
from provd.host_os.apt.checks import check_updates
from provd.host_os.apt.replies import parse_log, parse_updates
from provd.host_os.kernels.pins import advise
from provd.updates.result.observe import observe_node
from support.timeouts import TIMEOUT

pytestmark = needs_nodes


async def read(node):
    return parse_updates(await node.run(commands.read_command(refresh=True)))


def blockers(found):
    return {check.name: check.message for check in check_updates("pve3", found) if check.blocks}


async def install(node, found):
    """Returns the exit status, and the summary."""
    await node.run(commands.start_command("1", found.digest, needs_restart=False))
    seen = 0
    with trio.fail_after(TIMEOUT):
        while (log := parse_log(await node.run(commands.log_command("1", seen)))).state == "running":
            seen += len(log.lines)
    return log.state, (await node.run(commands.summary_command("1"))).stdout


async def changes(node, first, **how):
    return with_packages(UpdateResult(), first, await observe_node(node.run, "1", **how))


async def test_an_update_respects_holds_pins_and_settings_and_builds_drivers(node):
    scripts = [CHANGES[name].script for name in ("held-package", "pinned-version", "driver-from-source")]
    customize(node, *scripts, "get ncdu=1.0; echo color >>/etc/ncdu.conf")
    found = await read(node)
    assert {Package("pve-manager", RELEASE, NEWER_RELEASE), Package("ncdu", "1.0", "1.1")} <= {
        *found.packages
    }
    assert found.held_back == 1
    assert found.restart_due == ""
    assert blockers(found) == {}

    node.sh("touch /etc/earlier.conf.dpkg-dist")
    first = await observe_node(node.run, "1")
    assert await install(node, found) == ("0", "Configuration file '/etc/ncdu.conf'\n")
    result = await changes(node, first)
    assert set(result.packages) == set(found.packages)
    assert result.kept_files == ("/etc/ncdu.conf",)
    assert result.unfinished == ()
    assert node.sh("htop; iperf3; ncdu; tail -n 1 /etc/ncdu.conf").split() == ["1.0", "1.0", "1.1", "color"]
    assert "installed" in node.sh(f"dkms status r8168 -k {NEWER_KERNEL}")
    found = await read(node)
    assert found.packages == ()
    assert found.kernel == KERNEL
    assert found.next_kernel == NEWER_KERNEL

    node.sh(f"dkms uninstall $(dkms status r8168 -k {NEWER_KERNEL} | cut -d , -f 1) -k {NEWER_KERNEL}")
    node.sh(f"proxmox-boot-tool kernel pin {KERNEL}")
    pin = (await read(node)).pin
    assert pin.newer == NEWER_KERNEL
    assert pin.missing_drivers == ("r8168",)
    node.sh(advise(pin, {}).split("`")[1])
    assert (await read(node)).pin.missing_drivers == ()

    node.sh("dpkg --remove ncdu")
    assert Package("ncdu", "1.0", "") in (await changes(node, first)).packages
    assert await changes(node, first, after_apt=True) == result


async def test_a_failing_postinst_fails_the_update_and_blocks_the_next(node):
    customize(node, "get flaky=1.0")
    first = await observe_node(node.run, "1")
    status, summary = await install(node, await read(node))
    assert status == "100"
    result = await changes(node, first)
    assert Package("pve-manager", RELEASE, NEWER_RELEASE) in result.packages
    assert result.unfinished == ("flaky",)
    assert "error processing package flaky" in summary
    assert "dpkg has not finished flaky" in blockers(await read(node))["packages"]


async def test_a_failing_repository_blocks(node):
    assert "401" in blockers(await read(node))["repositories"]
    customize(node, CHANGES["docker"].script, "rm /etc/apt/keyrings/docker.gpg")
    assert "docker.example" in blockers(await read(node))["repositories"]


async def test_a_downgrade_by_a_pin_is_installed_or_named(node):
    customize(node, "get iperf3; pin iperf3 iperf3 'version 1.0' 1001")
    found = await read(node)
    if blocked := blockers(found):
        assert "downgrade" in blocked["packages"]
    else:
        assert (await install(node, found))[0] == "0"
        assert node.sh("iperf3") == "1.0\n"
