"""The lab's installer image and live system, used by the real daemon."""

import io
from pathlib import Path

import httpx
import pycdlib
import trio

from deploy.lab import homelab
from deploy.lab.installer_image import KERNEL, write_installer_iso
from deploy.lab.machines import BARE
from deploy.lab.operator import wait_for_rebuilds
from support.daemon.forked import start_provd
from support.timeouts import TIMEOUT

TOKEN = "provd_0123456789abcdefghijklmnopqrstuvwxyzABCDEFG"


def test_other_programs_can_read_the_iso(tmp_path: Path) -> None:
    write_installer_iso(tmp_path / "a.iso")
    image = pycdlib.PyCdlib()
    info = io.BytesIO()
    package = io.BytesIO()
    image.open(str(tmp_path / "a.iso"))
    image.get_file_from_iso_fp(info, rr_path="/.cd-info")
    name = f"proxmox-kernel-{KERNEL}-signed_{KERNEL}_amd64.deb"
    image.get_file_from_iso_fp(package, rr_path=f"/proxmox/packages/{name}")
    image.close()
    assert b"RELEASE='9.2'" in info.getvalue()
    assert package.getvalue().startswith(b"!<arch>\n")


async def test_erases_disks_and_tests_the_hardware(tmp_path: Path) -> None:
    """Without Debian's packages for the live system, and without a hand on a power button."""
    lab = homelab.prepare(
        tmp_path / "lab", port=homelab.free_port(), nodes=0, specs=BARE[:1], own_images=True
    )
    environ = {"PROVD_LIVE_PROGRAMS": str(lab.programs), "PROVD_API_TOKEN": TOKEN}
    environ["RUNTIME_DIRECTORY"] = str(tmp_path / "run")
    log = tmp_path / "provd.log"
    daemon = start_provd(("serve", "--config", str(lab.configuration)), out=log, err=log, environ=environ)
    try:
        with trio.fail_after(TIMEOUT):
            async with lab.client(TOKEN) as client, trio.open_nursery() as nursery:

                async def run() -> None:
                    await homelab.run(lab, token=TOKEN, pace=0, poll_seconds=0.1, say=print)

                nursery.start_soon(run)
                await wait_for_rebuilds(client, lab.specs)
                [host] = (await client.get("/api/hosts")).json()["hosts"]
                path = f"/api/hosts/{host['id']}"

                wipe = await start(client, f"{path}/wipe", {"hostname": host["hostname"]})
                certificate = f"/api/operations/{wipe}/certificate"
                while not (disks := (await client.get(certificate)).json()["disks"]):
                    await trio.sleep(0.1)
                selected = {"hostname": host["hostname"], "disks": [disk["key"] for disk in disks]}
                (await client.post(f"/api/operations/{wipe}/disks", json=selected)).raise_for_status()
                assert await outcome(client, wipe) == "done"
                assert {disk["state"] for disk in (await client.get(certificate)).json()["disks"]} == {
                    "erased"
                }

                (await client.patch(path, json={"options": {"cluster": "none"}})).raise_for_status()
                assert (
                    await outcome(client, await start(client, f"{path}/rebuild", {"test_minutes": 10}))
                    == "done"
                )
                nursery.cancel_scope.cancel()
    finally:
        daemon.kill()
        with trio.move_on_after(TIMEOUT, shield=True):
            await daemon.wait()
        print(log.read_text())


async def start(client: httpx.AsyncClient, path: str, body: dict[str, object]) -> int:
    return int((await client.post(path, json=body)).raise_for_status().json()["id"])


async def outcome(client: httpx.AsyncClient, operation: int) -> str:
    while (found := (await client.get(f"/api/operations/{operation}")).json())["active"]:
        await trio.sleep(0.1)
    return str(found["outcome"])
