"""The manual's way to keep another boot server, with its lines in the real dnsmasq."""

import re

import pytest

from components.firmware.other_boot_server import ROGUE, proxy
from components.firmware.vm_labs import needs_rack, running
from deploy.lab.vm_lab import processes, vm_lab
from deploy.lab.vm_lab.machine import Firmware
from provd.admin.manual.pages import pages
from support.namespaces import appears

pytestmark = needs_rack

PAGE = pages()["your-tools"].text
HOSTS = ("02:00:00:00:02:01", "02:00:00:00:02:02")


def from_page(pattern):
    return re.search(f"`({pattern})`", PAGE)[1]


def tags():
    line = from_page("dhcp-mac=.*?")
    return [f"--{line.replace('MAC', mac)}" for mac in (*HOSTS, from_page("[0-9a-f:]{17}"))]


@pytest.mark.parametrize("offered_by", ["router", "proxy"])
async def test_hosts_boot_from_provd_and_other_machines_from_the_other_server(
    tmp_path, monkeypatch, offered_by
):
    other_server = proxy(tmp_path)
    if offered_by == "router":
        boot_file = from_page("dhcp-boot=.*?").replace("netboot.xyz", "rogue").replace("192.168.1.7", ROGUE)
        router = [*vm_lab.dnsmasq(tmp_path), *tags(), f"--{boot_file}"]
        monkeypatch.setattr(vm_lab, "dnsmasq", lambda _: router)
        other_server = [
            word for word in other_server if not word.startswith(("--dhcp-range", "--pxe-service"))
        ]
    else:
        other_server += [*tags(), f"--{from_page('dhcp-ignore=.*?')}"]
    log = tmp_path / "rogue.log"
    async with running(tmp_path) as rack:
        *hosts, unregistered = map(rack.add_machine, (Firmware.BIOS, Firmware.UEFI, Firmware.UEFI))
        namespace = rack.lan.add_computer("rogue", ROGUE)
        async with processes.started(rack.lan.inside(namespace, other_server), log) as server:
            await appears(server, log, "TFTP root")
            report = await rack.call("POST", "/api/doctor")
            assert {check["result"] for check in report["checks"] if check["name"] == "DHCP"} == {"ok"}
            for machine in hosts:
                await rack.rebuild(await rack.register(machine))
                await machine.power_on()
                await machine.printed("installer: starts")
                await machine.power_off()
            public = (await rack.client.get("/api/report?public=true")).text
            assert "Boot mode: UEFI x64\nBoot loaders: shimx64.efi, " in public
            assert "sent /" not in log.read_text()
            await unregistered.power_on()
            await appears(server, log, "sent /.*/rogue.efi")
