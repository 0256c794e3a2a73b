"""BMCs for tests: OpenStack's Redfish emulator and OpenIPMI's simulator."""

import secrets
import shutil
import sys
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import bcrypt
import pytest
import trio
from attrs import frozen

from deploy.lab.homelab import free_port
from deploy.lab.vm_lab import processes
from provd.system.http.certificate import own_certificate
from support.bmc.chassis import Chassis, Machine, open_chassis
from support.timeouts import TIMEOUT

HERE = Path(__file__).parent

needs_ipmi = pytest.mark.skipif(
    not (shutil.which("ipmi_sim") and shutil.which("ipmitool")), reason="needs openipmi and ipmitool"
)

Inside = Callable[[Sequence[str]], list[str]]
"""Wraps a command, so that it runs in a network namespace."""


@frozen(kw_only=True)
class Bmc:
    chassis: Chassis
    settings: dict[str, Any]
    """Of its power driver, with the password."""

    @property
    def orders(self) -> list[str]:
        return self.chassis.orders


@asynccontextmanager
async def open_redfish(
    directory: Path, machine: Machine | None = None, inside: Inside = list
) -> AsyncIterator[Bmc]:
    """Run a Redfish BMC emulator with HTTPS, a self-signed certificate and a password."""
    directory.mkdir()
    password = secrets.token_urlsafe()
    port = free_port()
    pem = own_certificate(directory, "bmc")
    logins = directory / "logins"
    log = directory / "log"
    logins.write_text(f"provd:{bcrypt.hashpw(password.encode(), bcrypt.gensalt(4)).decode()}\n")
    settings = {
        "LISTEN_IP": "127.0.0.1",
        "LISTEN_PORT": port,
        "STATE_DIR": str(directory),
        "SSL_CERT": str(pem),
        "SSL_KEY": str(pem),
        "AUTH_FILE": str(logins),
        "FAKE_SYSTEMS": [{"uuid": "27946b59-9e44-4fa7-8e91-f3527a1ef094", "name": "machine", "nics": []}],
    }
    lines = [f"SUSHY_EMULATOR_{name} = {value!r}" for name, value in settings.items()]
    (directory / "bmc.conf").write_text("\n".join(lines))
    program = [sys.executable, "-m", "support.bmc.redfish_emulator"]
    command = [*program, "--fake", "--config", str(directory / "bmc.conf")]
    async with open_chassis(machine) as chassis:
        environ = {"CHASSIS": str(chassis.socket), "PYTHONPATH": str(HERE.parents[1])}
        async with processes.started(inside(command), log, environ=environ) as process:
            with trio.fail_after(TIMEOUT):
                while "Running on" not in log.read_text():
                    assert process.poll() is None, log.read_text()
                    await trio.sleep(0.05)
            try:
                url = f"https://127.0.0.1:{port}"
                yield Bmc(
                    chassis=chassis,
                    settings={"driver": "redfish", "url": url, "username": "provd", "password": password},
                )
            finally:
                print(log.read_text())


@asynccontextmanager
async def open_ipmi(
    directory: Path, machine: Machine | None = None, inside: Inside = list
) -> AsyncIterator[Bmc]:
    directory.mkdir()
    password = secrets.token_hex(8)
    port = free_port()
    log = directory / "log"
    methods = "none md2 md5 straight"
    async with open_chassis(machine) as chassis:
        control = f"{sys.executable} -ISE {HERE / 'chassis_control.py'} {chassis.socket}"
        (directory / "lan.conf").write_text(
            f"""
            name "provd"
            set_working_mc 0x20
            startlan 1
              addr 127.0.0.1 {port}
              priv_limit admin
              allowed_auths_callback {methods}
              allowed_auths_user {methods}
              allowed_auths_operator {methods}
              allowed_auths_admin {methods}
              guid {secrets.token_hex(16)}
            endlan
            chassis_control "{control}"
            user 2 true "provd" "{password}" operator 10 {methods}
            """
        )
        (directory / "start").write_text(
            "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n"
        )
        files = ["-c", str(directory / "lan.conf"), "-f", str(directory / "start"), "-s", str(directory)]
        async with processes.started(inside(["ipmi_sim", "-n", *files]), log):
            yield Bmc(
                chassis=chassis,
                settings={
                    "driver": "ipmi",
                    "address": "127.0.0.1",
                    "port": port,
                    "username": "provd",
                    "password": password,
                    "cipher_suite": 3,  # the simulator has no newer one
                },
            )
