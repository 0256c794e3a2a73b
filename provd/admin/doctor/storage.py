"""Checks provd's files: free disk space and credentials."""

import os
import shutil
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from provd.config.provisioning import CredentialsSection, read_credential
from provd.domain.checks import Check, blocked, ok, warning
from provd.domain.errors import ConfigError
from provd.domain.text import wording
from provd.host_os.config_backup.archives import deletion_advice
from provd.proxmox.credentials.files import read_key, read_token

MIB = 1 << 20
GIB = 1 << 30
USUAL_IMAGE = 2 * GIB
"""The size that is assumed for another image. A Proxmox VE 9 ISO is a little smaller."""
LEAST_FREE = 200 * MIB
"""The minimum of free disk space. Below it, the database may fail to save."""


def check_disk(directory: Path, archives: Path, image_size: int = 0) -> Check:
    """Check the free space of the file system that holds the directory.

    It is blocked below `LEAST_FREE`. With `image_size`, it is instead a warning if such an image would not
    fit. `archives` is the file with the archives.
    """
    # This is False if the user may not see the directory.
    there = next(path for path in (directory, *directory.parents) if os.path.exists(path))
    free = shutil.disk_usage(there).free
    sentence = f"{wording.size(free)} free under {there}."
    if free >= (image_size or LEAST_FREE):
        return ok("Disk", sentence)
    advice = f"Remove unused images, or give {there} more space."
    if os.path.exists(archives) and archives.stat().st_dev == there.stat().st_dev:
        advice = f"{advice} {deletion_advice(archives)}".rstrip()
    if image_size:
        return warning("Disk", f"{sentence} Another image needs {wording.size(image_size)}.", advice=advice)
    return blocked("Disk", sentence, advice=advice)


def check_credentials(section: CredentialsSection, credentials_dir: Path | None) -> Iterator[Check]:
    """Check that each credential file that exists is readable.

    A connected cluster needs none, because its credentials are in the database.
    """
    for read, name in (
        (partial(read_credential, section.cluster_password_file, "cluster-password"), "cluster-password"),
        (partial(read_token, section), "cluster-token"),
        (partial(read_key, section), "cluster-ssh-key"),
        (
            partial(read_credential, section.infrastructure_token_file, "infrastructure-token"),
            "infrastructure-token",
        ),
    ):
        try:
            secret = read(credentials_dir)
        except ConfigError as exc:
            yield blocked(
                "credentials",
                f"{exc}.",
                advice="Run `chmod 600` and `chown provd` for this file, or remove the setting for the "
                f"{name}.",
            )
        else:
            if secret:
                yield ok("credentials", f"The {name} is readable.")
