"""The owner takes the next steps of the forecast: its commands as they are, and otherwise its advice."""

from itertools import count

import trio

from deploy.lab.cluster.state import Guest
from deploy.lab.runtime import true_time
from scenarios.homelabs import data
from scenarios.homelabs.furnishing import storage
from scenarios.homelabs.owner import Owner
from support.daemon.world import Json

ROUNDS = 5
"""A step can bring the next one to light, as a new storage needs a job."""


async def close_gaps(owner: Owner, forecast: Json) -> Json:
    """Returns the forecast afterwards."""
    for _ in range(ROUNDS):
        if not (gaps := [gap for gap in forecast["gaps"] if gap["commands"] or gap["name"] in _BY_HAND]):
            break
        for gap in gaps:
            if not gap["commands"]:
                await _BY_HAND[gap["name"]](owner, gap)
                owner.site.work()
            for command in gap["commands"]:
                # Backups are dated in whole seconds, and no real command is faster.
                await trio.sleep(1 - true_time() % 1)
                await owner.type_at(command["node"], command["line"])
                owner.site.work()
        forecast = await owner.forecast()
    return forecast


async def _add_nas(owner: Owner, gap: Json) -> None:
    with owner.world.cluster.edit() as state:
        if all(storage.storage != "nas" for storage in state.storages):
            state.storages.append(storage("nas"))


async def _leave_job(owner: Owner, gap: Json) -> None:
    """Each drawn job has one guest."""
    for vmid in gap["guests"]:
        await owner.type_at("pve1", f"pvesh delete /cluster/backup/backup-{vmid}")


async def _enable_replication(owner: Owner, gap: Json) -> None:
    """A drawn replica has no data that its guest lacks."""
    await owner.type_at(gap["nodes"][0], f"pvesr enable {gap['subject']}")


async def _attach(owner: Owner, gap: Json) -> None:
    for guest in (guest for guest in owner.world.cluster.read().guests if guest.vmid in gap["guests"]):
        program, bus, mount = ("pct", "mp", ",mp=/mnt/old") if guest.type == "lxc" else ("qm", "scsi", "")
        key = next(key for number in count() if (key := f"{bus}{number}") not in guest.config)
        await _set(owner, guest, program, f"--{key} {guest.config['unused0']}{mount},backup=1")


async def _move_into_volume(owner: Owner, gap: Json) -> None:
    for guest in (guest for guest in owner.world.cluster.read().guests if guest.vmid in gap["guests"]):
        for key in (key for key, place in data.places(guest).items() if place.startswith("/")):
            await _set(owner, guest, "pct", f"--{key} local-lvm:1,mp=/mnt/{key},backup=1")
        if guest.status == "running":
            await owner.type_at(guest.node, f"pct reboot {guest.vmid}")


async def _set(owner: Owner, guest: Guest, program: str, option: str) -> None:
    options = ("--protection 0", option, "--protection 1") if "protection" in guest.config else (option,)
    await owner.type_at(guest.node, " && ".join(f"{program} set {guest.vmid} {option}" for option in options))


_BY_HAND = {
    "no_storage": _add_nas,
    "holds_backups": _leave_job,
    "replication": _enable_replication,
    "unused": _attach,
    "outside": _move_into_volume,
}
