"""A new machine with real firmware and a real kernel is inspected, and restarts into the installer."""

from components.firmware.disk_images import DATA, make_disk
from components.firmware.vm_labs import needs_rack, running
from deploy.lab.vm_lab.machine import Firmware

pytestmark = needs_rack


async def test_reports_disks_and_lease_and_restarts_when_it_is_to_be_installed(tmp_path):
    async with running(tmp_path, clustered=False) as rack:
        machine = rack.add_machine(Firmware.UEFI)
        nvme = make_disk(tmp_path / "nvme.img")
        machine.more_disks = [(nvme, "nvme,serial=NVME-1")]
        host = await rack.register(machine, options={"loader": "snponly.efi"})
        path = f"/api/hosts/{host['id']}"
        inspection = await rack.call("POST", f"{path}/inspect")
        await machine.power_on()
        assert (await rack.until_over(inspection))["outcome"] == "done"

        found = await rack.call("GET", f"{path}/inspection")
        assert {disk["key"]: disk["contents"] for disk in found["disks"]} == {
            "PROVD-DISK": [],
            "NVME-1": ["unknown data"],
        }
        assert found["address"]["cidr"].endswith("/24")

        # It has too little memory for the real installer.
        request = {"inspection": inspection["id"], "hostname": "new", "disks": ["PROVD-DISK"], "force": "new"}
        await rack.call("POST", f"{path}/install", request | {"address": found["address"]})
        await rack.until(host, "pxe_booted")
        assert nvme.read_bytes().startswith(DATA)
