"""Has provd download or import the ISO.

The lab's LAN has no route out. So for this step, provd runs outside it: on loopback, and without PXE boot.
"""

from pathlib import Path

import trio
import yaml

from deploy.lab.homelab import free_port
from deploy.lab.vm_lab.daemon import Json, Provd, Refused, api_client, provisioning
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.options import Options, Release, Url
from deploy.lab.vm_lab.iso.state import Image
from deploy.lab.vm_lab.iso.timeline import Timeline

POLL_SECONDS = 0.2


async def import_iso(options: Options, directory: Path, token: str, timeline: Timeline) -> Image:
    """Make the ISO the default image of the provd in `directory`. Raises `Failed`."""
    port = free_port()
    async with api_client(port, token, seconds=60) as client:
        provd = Provd(directory=directory, launcher=(), client=client, token=token)
        provd.configuration.write_text(yaml.safe_dump(_configuration(options, directory, port)))
        timeline.enter("import" if isinstance(options.source, Path) else "download")
        try:
            await provd.start_provd()
            name = await _until_done(provd, await _start_job(provd, options), timeline)
            if name is None or (await provd.call("GET", f"/api/images/{name}"))["product"] != "pve":
                raise Failed("This is no ISO of Proxmox VE")
            image = await provd.call("POST", f"/api/images/{name}/default")
            return Image(name, image["sha256"])
        finally:
            with trio.CancelScope(shield=True):  # bounded by `processes.end`
                await provd.stop_provd()


def _configuration(options: Options, directory: Path, port: int) -> Json:
    document = provisioning(directory) | {
        "server": {
            "public_url": f"http://127.0.0.1:{port}",
            "listen": f"127.0.0.1:{port}",
            "image_listen": f"127.0.0.1:{free_port()}",
        },
        "https": {"enabled": False},
        "pxe": {"enabled": False},
    }
    mirror = options.mirror
    if isinstance(options.source, Url) and options.sha256 is None:
        mirror = options.source.address.rpartition("/")[0]
    return document | {"proxmox": {"iso_mirror": mirror}} if mirror else document


async def _start_job(provd: Provd, options: Options) -> Json:
    match options.source:
        case Release(number):
            return await provd.call("POST", "/api/images/downloads", {"release": number})
        case Url(address):
            sha256 = options.sha256 or await _published_checksum(provd, address)
            return await provd.call("POST", "/api/images/downloads", {"url": address, "sha256": sha256})
        case file:
            return await provd.call("POST", "/api/images", {"path": str(file), "sha256": options.sha256})


async def _published_checksum(provd: Provd, address: str) -> str:
    """Return the checksum from the SHA256SUMS beside the ISO."""
    advice = "provd verifies each download, so add --sha256 HEX"
    try:
        published = (await provd.call("GET", "/api/images/mirror/isos"))["isos"]
    except Refused as error:
        raise Failed(f"Found no usable SHA256SUMS beside {address}. {advice}") from error
    for iso in published:
        if iso["url"].rpartition("/")[2] == address.rpartition("/")[2]:
            return str(iso["sha256"])
    raise Failed(f"The SHA256SUMS beside {address} does not list that file. {advice}")


async def _until_done(provd: Provd, job: Json, timeline: Timeline) -> str | None:
    """Return the name of the job's image, or None if the file was no ISO."""
    while job["state"] == "running":
        timeline.note(f"{job['subject']}: {job['done'] >> 20} of {job['total'] >> 20} MiB")
        await trio.sleep(POLL_SECONDS)
        job = await provd.call("GET", f"/api/images/jobs/{job['id']}")
    if job["state"] != "done":
        raise Failed(job["detail"])
    name: str | None = job["image"]
    return name
