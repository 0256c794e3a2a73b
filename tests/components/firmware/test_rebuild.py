"""Real firmware boots from the network until the host is ready, with an unmodified `provd serve`.

OVMF and SeaBIOS run in QEMU, in network namespaces beside a DHCP server that only assigns addresses. A small
program replaces Proxmox's installer. Network boot is first in the boot order, so that every later boot
also tests the way to the local disk.
"""

import struct
from contextlib import AsyncExitStack
from functools import partial
from ipaddress import ip_address
from pathlib import Path

import trio

from components.firmware.rebuilt_machines import assert_rebuilt
from components.firmware.vm_labs import messages, needs_rack, running
from deploy.lab.vm_lab.lan import SERVER
from deploy.lab.vm_lab.machine import Firmware
from deploy.lab.vm_lab.vm_lab import VmLab, write_server_types
from provd.domain.activity import Event
from provd.domain.lifecycle import Boots
from support.bmc.emulators import needs_ipmi, open_ipmi, open_redfish

pytestmark = needs_rack


async def test_a_host_goes_from_rebuild_to_ready(tmp_path: Path) -> None:
    """With UEFI and Secure Boot, into an existing cluster."""
    async with running(tmp_path) as rack:
        machine = rack.add_machine(Firmware.SECURE_BOOT)
        host = await rack.register(machine)
        operation = await rack.rebuild(host)
        await machine.power_on()
        told = await assert_rebuilt(rack, host, operation)
        assert rack.cluster.read().nodes[host["hostname"]].online
        assert any("downloaded shimx64.efi by TFTP" in message for message in told)


@needs_ipmi
async def test_two_machines_become_a_cluster(tmp_path: Path) -> None:
    """UEFI with Secure Boot creates it, and BIOS with iPXE in its ROM joins.

    Their BMCs switch them on: one speaks Redfish, the other IPMI. The operator first selects iPXE for UEFI,
    which Secure Boot refuses. Without this option, the machine gets shim and GRUB.
    """
    async with running(tmp_path, clustered=False) as rack, AsyncExitStack() as stack:
        # provd has to find their NICs without a name.
        write_server_types(rack.directory, management_nic=None)
        uefi = rack.add_machine(Firmware.SECURE_BOOT)
        bios = rack.add_machine(Firmware.BIOS)
        inside = partial(rack.lan.inside, rack.lan.server)
        redfish = await stack.enter_async_context(open_redfish(tmp_path / "redfish", uefi, inside))
        ipmi = await stack.enter_async_context(open_ipmi(tmp_path / "ipmi", bios, inside))
        power = {"power": [redfish.settings]}
        hosts = [
            await rack.register(uefi, options={**power, "loader": "snponly.efi"}),
            await rack.register(bios, options={"power": [{**ipmi.settings, "bios": True}]}),
        ]
        request = {"name": "lab", "hosts": [host["id"] for host in hosts]}
        operations = (await rack.call("POST", "/api/cluster/create", request))["operations"]
        await uefi.printed("Access Denied")
        await rack.call("PATCH", f"/api/hosts/{hosts[0]['id']}", {"options": power})
        await rack.call("POST", f"/api/hosts/{hosts[0]['id']}/power", {"action": "reset"})

        by_uefi = await assert_rebuilt(rack, hosts[0], operations[0])
        by_bios = await assert_rebuilt(rack, hosts[1], operations[1])
        nodes = rack.cluster.read().nodes
        assert {name: node.online for name, node in nodes.items()} == {"vm1": True, "vm2": True}

        assert any("downloaded snponly.efi" in message for message in by_uefi)
        assert any("downloaded shimx64.efi by TFTP" in message for message in by_uefi)
        assert any("downloaded the live system: " in message for message in by_uefi)
        assert any("downloaded proxmox.iso: " in message for message in by_uefi)
        page = await rack.client.get(f"/hosts/{hosts[0]['id']}")
        assert "<dt>Secure Boot</dt>" in page.text
        # The ROM's iPXE is sent to its script at once, and never loads another one.
        assert not any("by TFTP" in message for message in by_bios)
        assert any("downloaded the live system: " in message for message in by_bios)
        assert any(message.startswith("installer at ") for message in by_bios)
        capture = await rack.client.get(f"/api/hosts/{hosts[0]['id']}/packets.pcap")
        assert struct.unpack_from("<I", capture.content)[0] == 0xA1B2C3D4
        assert bytes.fromhex(uefi.mac.replace(":", "")) in capture.content


async def test_a_discovered_machine_with_power_cuts(tmp_path: Path) -> None:
    """Until it is registered, it gets no reply. Then it is installed.

    The installer starts again after a power cut while it loads, but never during the installation. A restart
    of provd only delays the download.
    """
    async with running(tmp_path, expected_failure="Timed out after 1 s") as rack:
        machine = rack.add_machine(Firmware.BIOS)
        await machine.power_on()
        while machine.mac not in await discovered(rack):
            await trio.sleep(0.5)
        capture = await rack.client.get(f"/api/sightings/{machine.mac}/packets.pcap")
        assert bytes.fromhex(machine.mac.replace(":", "")) in capture.content
        assert ip_address(SERVER).packed not in capture.content
        await machine.power_off()

        host = await rack.register(machine)
        operation = await rack.rebuild(host)
        await machine.power_on()
        await rack.reported(host, Event.BOOT_KERNEL)
        await machine.power_off()
        assert (await rack.host(host))["state"] == "pxe_booted"

        await machine.power_on()
        await rack.reported(host, Event.HOST_SCRIPT_FETCHED, Boots.INSTALLER, times=2)
        await rack.reported(host, Event.BOOT_KERNEL, times=2)
        await rack.kill_provd()
        await rack.start_provd()
        await rack.until(host, "installing")
        await machine.power_off()
        await machine.power_on()
        await rack.reported(host, Event.HOST_SCRIPT_FETCHED, Boots.LOCAL_DISK)
        await machine.power_off()
        write_server_types(rack.directory, deadlines={"installing": "1s"})
        over = await rack.until_over(operation)
        assert over["outcome"] == "failed"
        assert over["cause"].startswith("The machine has rebooted, but its installer did not report")
        assert "Timed out" in over["cause"]
        told = await messages(rack, host)
        assert sum("fetched its boot script: installer" in message for message in told) == 2


async def discovered(rack: VmLab) -> list[str]:
    return [sighting["mac"] for sighting in (await rack.call("GET", "/api/sightings"))["sightings"]]
