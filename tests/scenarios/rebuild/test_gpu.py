"""From the inspection of a machine with a GPU to a node that can pass it through."""

import html
import re
import shlex

from attrs import evolve

from deploy.lab.machine.hardware import gpu_node
from support.daemon.command import provd
from support.daemon.world import open_world


async def test_the_owner_follows_the_advice_until_vfio_holds_the_gpu(tmp_path):
    """The firmware has the IOMMU off at first, and the IDs reach the profile only after the installation."""
    async with open_world(tmp_path, nodes=2, trusted=True) as world:

        async def run(line):
            ended = await provd(*shlex.split(line), config=world.lab.configuration, COLUMNS="400")
            return ended.status, " ".join(f"{ended.out} {ended.err}".split())

        async def page(path):
            return html.unescape((await world.client.get(path)).text)

        await world.start()
        machine = world.machine(hardware=evolve(gpu_node("02:00:00:00:01:01", "127.77.1.1"), iommu=False))
        host = await world.register(machine, server_type="gpu-node")
        path = f"/api/hosts/{host['id']}"
        inspection = await world.call("POST", f"{path}/inspect", expect=202)
        world.power_on(machine)
        await world.until_over(inspection)
        card = "NVIDIA 10de:2684, audio 10de:22ba"
        assert [gpu["description"] for gpu in (await world.call("GET", f"{path}/inspection"))["gpus"]] == [
            card
        ]
        assert card in await page(f"/hosts/{host['id']}/add")

        status, said = await run("host rebuild gpu1 --yes --wait")
        assert status == 6, said
        assert "The IOMMU is off in the firmware" in said
        assert "The IOMMU is on" not in said
        assert [step["step"] for step in (await world.call("GET", f"{path}/leftovers"))["leftovers"]] == [
            "check_gpu"
        ]
        repair = re.search("Then run `provd (host repair .*?)`", said)[1] + " --yes --wait"
        assert (await run(repair))[0] == 1
        machine.hardware = evolve(machine.hardware, iommu=True)
        assert (await run("host restart gpu1 --yes --wait"))[0] == 0
        status, said = await run(repair)
        assert status == 0, said
        assert "The IOMMU is on. GPU 0000:01:00.0: nouveau holds 10de:2684 (display)" in said

        assert card in await page(f"/hosts/{host['id']}")
        ids = re.findall(r"\b\w{4}:\w{4}\b", (await run("host hardware gpu1"))[1])
        assert ids == ["10de:2684", "10de:22ba"]
        options = (await world.host(host))["options"] | {"profile": {"pci_passthrough": ids}}
        await world.call("PATCH", path, {"options": options})
        boots = machine.boots
        status, said = await run("host apply-profile gpu1 --yes --wait")
        assert (status, machine.boots) == (0, boots), said
        assert "Passthrough needs a reboot of gpu1" in said

        rebuild = await world.until_over(await world.rebuild(host))
        assert rebuild["unfinished_steps"] == [], await world.messages(rebuild)
        held = (
            "The IOMMU is on. GPU 0000:01:00.0: vfio-pci holds 10de:2684 (display), vfio-pci holds 10de:22ba"
        )
        assert f"<p>{held}" in (await page(f"/ops/{rebuild['id']}")).partition("</section>")[0]
        assert (machine.root / "proc/cmdline").read_text().split().count("iommu=pt") == 1
        assert [entry["changes"] for entry in (await world.call("GET", f"{path}/hardware"))["hardware"]] == [
            []
        ]
