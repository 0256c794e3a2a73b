"""Finds what keeps a valid server type from installing a blank machine."""

import os
from collections.abc import Iterator
from pathlib import Path

from provd.baremetal.installer.plan import blank_machine_error
from provd.config.provisioning import Config
from provd.config.server_types import ServerType, ServerTypes
from provd.domain.errors import Problem
from provd.domain.provisioning.install_plan import RAIDS
from provd.domain.text.input_parser import show_path


def type_problems(config: Config, server_type: ServerType, scripts: Path) -> Iterator[Problem]:
    """Yield the key and the reason of each problem. `scripts` is the directory of the owner's scripts."""
    if (error := blank_machine_error(config, server_type)) is not None:
        key = "addresses" if error.field in ("address", "gateway") else error.field
        yield (key,) if key else (), str(error)
    elif server_type.raid and not RAIDS[filesystem := server_type.filesystem or config.install.filesystem]:
        yield ("raid",), f"needs `filesystem` zfs or btrfs, because the default is {filesystem}"
    if reason := passthrough_problem(server_type):
        yield ("profile", "pci_passthrough"), reason
    if name := server_type.profile.script:
        path = scripts / name
        if not (os.path.isfile(path) and os.access(path, os.R_OK, effective_ids=True)):
            yield ("profile", "script"), f"provd cannot read {path}. Put the script there"


def passthrough_problem(server_type: ServerType) -> str:
    """Return why the type's `pci_passthrough` cannot work, or an empty text."""
    is_useless = server_type.profile.pci_passthrough and not server_type.gpu
    return "needs `gpu: true`, which turns IOMMU on" if is_useless else ""


def problems_in_words(config: Config, server_types: ServerTypes, key: str) -> str:
    """Return a sentence with the problems of an active server type, or an empty text."""
    problems = type_problems(config, server_types.current[key], server_types.scripts)
    reasons = "; ".join(f"{show_path(path)}: {reason}" for path, reason in problems)
    return reasons and f"The server type {key} cannot work. {reasons}."


def where_to_correct(server_types: ServerTypes, key: str) -> str:
    """Return the advice that names the file or the page with this server type."""
    place = f"in {server_types.path}" if key in server_types.from_file else "on the page Settings"
    return f"Correct it {place}."
