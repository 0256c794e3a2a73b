"""The checks read from a running node whether Secure Boot is on."""

from attrs import evolve

from deploy.lab.machine.kernel_view import SECURE_BOOT
from provd.domain.checks import Result
from provd.provisioning.preflight.checks.installer.secure_boot import secure_boot
from provd.provisioning.selftest.checks import SelftestRequest
from provd.proxmox.ssh.shell import shell
from scenarios.cluster.connecting import connected


async def test_blocks_until_the_owner_has_disabled_it(tmp_path):
    async with connected(tmp_path, 1) as parts:
        config = evolve(parts.config, pxe=evolve(parts.config.pxe, enabled=True))
        preflight = parts.provisioning.rebuild_starter.preflight
        preflight = evolve(preflight, install_facts=evolve(preflight.install_facts, config=config))
        selftest = evolve(parts.provisioning.selftest_starter.checks, config=config)
        async with parts.proxmox.admin.open_node("pve1") as session:
            root = (await session.run(shell('printf %s "$PROVD_ROOT"'))).stdout
        variable = tmp_path / root / SECURE_BOOT
        variable.parent.mkdir(parents=True, exist_ok=True)

        for value, result, is_on in (
            ("", Result.UNKNOWN, None),
            ("\1", Result.BLOCKED, True),
            ("\0", None, False),
        ):
            variable.write_text(f"\6\0\0\0{value}")
            check = secure_boot(await preflight.collect(1))
            assert (check and check.result) == result
            assert parts.baremetal.loader_records.of(parts.app_state.host(1)).secure_boot is is_on
            checks = (await selftest.check(SelftestRequest())).checks
            assert any(check.name == "secure boot" for check in checks) == bool(is_on)
