"""Backup jobs in `pvesh` (pve-manager 9.2, API2/Backup.pm). They only exist in jobs.cfg, and never run."""

import json
import re
from pathlib import Path
from uuid import uuid4

from deploy.lab.cluster.commands.guest_command import Refused, split
from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of

PATH = "/cluster/backup"
_SELECTIONS = {
    "vmid": ("all", "exclude", "pool"),
    "all": ("vmid", "pool"),
    "pool": ("vmid", "all", "exclude"),
}
"""Each way to select guests, and the options that it replaces."""

Jobs = dict[str, dict[str, str]]


def read(pve: Path) -> Jobs:
    file = pve / "jobs.cfg"
    sections = re.findall(r"vzdump: (\S+)\n((?:\t.*\n)*)", file.read_text() if file.exists() else "")
    return {name: dict(re.findall(r"\t(\S+) (.*)", lines)) for name, lines in sections}


def write(pve: Path, jobs: Jobs) -> None:
    text = ""
    for name, job in jobs.items():
        text += f"vzdump: {name}\n" + "".join(f"\t{key} {value}\n" for key, value in job.items()) + "\n"
    replace_file(pve / "jobs.cfg", text.encode())


def rows(pve: Path) -> list[dict[str, object]]:
    """The response of GET /cluster/backup."""
    return [
        {
            "id": name,
            "type": "vzdump",
            **job,
            **{key: int(job[key]) for key in job.keys() & {"all", "enabled"}},
        }
        for name, job in read(pve).items()
    ]


def pvesh(machine: Machine, words: list[str]) -> int:
    (verb, path), options = split(words)
    pve = cluster_of(machine).pve
    name = path.removeprefix(PATH).strip("/")
    jobs = read(pve)
    if name and name not in jobs:
        raise Refused("no such vzdump job" if verb == "set" else f"id: No such job '{name}'")
    match verb:
        case "get":
            print(json.dumps(next(row for row in rows(pve) if row["id"] == name) if name else rows(pve)))
            return 0
        case "create":
            if (name := options.pop("id", str(uuid4()))) in jobs:
                raise Refused(f"Job '{name}' already exists")
            if not options.keys() & {"schedule", "starttime"}:
                raise Refused("schedule: neither 'starttime' nor 'schedule' were set")
            jobs[name] = {"enabled": "1"} | options
        case "set":
            gone = options.pop("delete", "").split(",")
            gone += [option for key in options for option in _SELECTIONS.get(key, ())]
            jobs[name] = {key: value for key, value in jobs[name].items() if key not in gone} | options
        case "delete":
            del jobs[name]
    write(pve, jobs)
    return 0
