"""Another proxy-DHCP server in the LAN, such as dnsmasq, FOG or netboot.xyz.

EDK2 collects offers for four seconds. It prefers provd's offer (discovery control 8) to those that require a
request to port 4011, such as dnsmasq's (PxeBcDhcp4.c). Debian 13's iPXE uses the choice of UEFI.

iPXE in a NIC's ROM, or Debian 12's as second stage, continues after an address and any proxy's offer
(dhcp.c). On a busy machine it has loaded dnsmasq's file: the priority in option 175 counts only while it
still waits. That race is not tested.
"""

from pathlib import Path

from components.firmware.other_boot_server import ROGUE, proxy
from components.firmware.vm_labs import messages, needs_rack, running, with_newer_ipxe
from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.lan import INTERFACE
from deploy.lab.vm_lab.machine import Firmware
from provd.domain.activity import Event
from provd.domain.lifecycle import Boots

pytestmark = needs_rack


async def test_uefi_boots_from_provd(tmp_path: Path) -> None:
    """The doctor reports the other server. It replies to the machines, but none downloads its boot file.

    One machine boots by HTTP, one by PXE, and one has an arm64 processor. All get Debian 13's iPXE, which
    needs no second DHCP exchange.
    """
    async with running(tmp_path, with_newer_ipxe) as rack:
        http, pxe, arm64 = map(rack.add_machine, (Firmware.UEFI_HTTP, Firmware.UEFI, Firmware.ARM64))
        namespace = rack.lan.add_computer("rogue", ROGUE)
        log = tmp_path / "rogue.log"
        async with processes.started(rack.lan.inside(namespace, proxy(tmp_path)), log):
            host = await rack.register(http, options={"loader": "snponly.efi"})
            await http.power_on()
            report = await rack.call("POST", "/api/doctor")
            await http.printed("provd: vm1 boots from its local disk")
            await http.printed('failed to load Boot0001 "UEFI Misc Device"')  # the disk, which is empty
            await http.power_off()
            told = " ".join(await messages(rack, host))
            assert "UEFI x64 by HTTP asked for a boot server" in told
            assert "downloaded snponly.efi by HTTP" in told
            assert "downloaded autoexec.ipxe by HTTP" in told

            host = await rack.register(pxe, options={"loader": "snponly.efi"})
            await rack.rebuild(host)
            await pxe.power_on()
            await pxe.printed("installer: starts")
            await pxe.power_off()
            told = " ".join(await messages(rack, host))
            assert "downloaded snponly.efi by TFTP" in told
            assert "downloaded proxmox.iso: " in told
            assert "by HTTP asked" not in told

            host = await rack.register(arm64)
            await rack.rebuild(host)
            await arm64.power_on()
            await rack.reported(host, Event.HOST_SCRIPT_FETCHED, Boots.INSTALLER)
            told = " ".join(await messages(rack, host))
            assert "UEFI arm64 asked for a boot server and got ipxe-arm64.efi by TFTP" in told
            assert "downloaded ipxe-arm64.efi by TFTP" in told
            assert "downloaded autoexec.ipxe by TFTP" in told
            said = log.read_text()

        (finding,) = [check for check in report["checks"] if f"{ROGUE} (" in check["message"]]
        assert finding["name"] == "DHCP"
        assert finding["result"] == "blocked"
        assert not report["healthy"]
        assert f"PXE({INTERFACE}) {pxe.mac} proxy" in said
        assert "sent /" not in said, "somebody read the other's boot file"
