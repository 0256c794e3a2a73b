"""Checks provd's files: free disk space, installer images and credentials."""

import os
import shutil
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from pathlib import Path

from attrs import frozen

from provd.config.provisioning import CredentialsSection, read_credential
from provd.domain.checks import Check, blocked, ok, warning
from provd.domain.errors import ConfigError
from provd.domain.text import wording
from provd.host_os.config_backup.archives import deletion_advice
from provd.proxmox.credentials.files import read_key, read_token

MIB = 1 << 20
GIB = 1 << 30
USUAL_IMAGE = 2 * GIB
"""The size that is assumed for an image if none is known. A Proxmox VE 9 ISO is a little smaller."""
LEAST_FREE = 200 * MIB
"""The minimum of free disk space. Below it, the database may fail to save."""


@frozen(kw_only=True)
class KnownImage:
    name: str
    default: bool
    files: Mapping[Path, int | None]
    """The required files, with their size in bytes if known."""


Images = Callable[[], Iterable[KnownImage]]


def check_disk(directories: Iterable[Path], images: Iterable[KnownImage], archives: Path) -> Iterator[Check]:
    """Check the free space of each file system that holds one of the directories.

    It is blocked below `LEAST_FREE`, and a warning if another image would not fit. `archives` is the file
    with the archives.
    """
    needed = max([size or 0 for image in images for size in image.files.values()] + [0]) or USUAL_IMAGE
    seen: dict[int, Path] = {}
    for directory in directories:
        # This is False if the user may not see the directory.
        there = next(path for path in (directory, *directory.parents) if os.path.exists(path))
        seen.setdefault(there.stat().st_dev, there)
    for device, there in seen.items():
        free = shutil.disk_usage(there).free
        sentence = f"{wording.size(free)} free under {there}."
        advice = f"Remove unused images, or give {there} more space."
        if free < max(needed, LEAST_FREE) and _is_on_device(archives, device):
            advice = f"{advice} {deletion_advice(archives)}".rstrip()
        if free < LEAST_FREE:
            yield blocked("disk", sentence, advice=advice)
        elif free < needed:
            yield warning("disk", f"{sentence} Another image needs {wording.size(needed)}.", advice=advice)
        else:
            yield ok("disk", sentence)


def _is_on_device(file: Path, device: int) -> bool:
    return os.path.exists(file) and file.stat().st_dev == device


def check_images(images: Iterable[KnownImage], installer_url: str) -> Iterator[Check]:
    """Check that an installer image exists, one is the default, and their files have the right size.

    With an `installer_url`, no image is needed.
    """
    check = "images"
    known = list(images)
    if installer_url:
        yield ok(check, f"Machines download the installer from {installer_url} (proxmox.installer_url).")
        return
    if not known:
        yield blocked(
            check,
            "No installer image: no machine can be installed.",
            advice="Download a Proxmox VE ISO on the page Images, or with `provd image download`.",
        )
    elif not any(image.default for image in known):
        yield warning(
            check,
            f"None of the images is the default: {', '.join(image.name for image in known)}.",
            advice="Choose a default on the page Images.",
        )
    for image in known:
        wrong = [reason for file, size in image.files.items() if (reason := file_error(file, size))]
        if wrong:
            yield blocked(
                check,
                f"The image {image.name} is damaged: {'; '.join(wrong)}.",
                advice="Remove it and import it again.",
            )
        else:
            yield ok(
                check, f"The image {image.name} is complete{' and the default' if image.default else ''}."
            )


def file_error(file: Path, size: int | None) -> str:
    """Return why the file is missing, empty or not of the expected size, or an empty text if it is fine."""
    try:
        actual = file.stat().st_size
    except OSError as exc:
        return f"{file}: {exc.strerror}"
    if actual == 0 or (size is not None and actual != size):
        return f"{file} has {actual} bytes, expected {size or 'more'}"
    return ""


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
