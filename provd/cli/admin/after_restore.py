"""Finds what a restored database needs but a backup does not contain: images, server types and keys."""

import os
from collections.abc import Iterator
from pathlib import Path

from provd.admin.doctor.sealed_values import SealedValues
from provd.admin.settings.layers import load_settings, open_server_types
from provd.baremetal.images.files import IMPORT_AGAIN, ImageFiles
from provd.cli.offline import check_config, open_state
from provd.config.provisioning import Config
from provd.domain.checks import Result
from provd.domain.errors import ConfigError
from provd.proxmox.access import ClusterAccess
from provd.proxmox.credentials.files import credentials_dir, read_cluster_credentials
from provd.store import hosts, images
from provd.store.database import Store
from provd.system.keys import CREDENTIAL_NAME, STATE_FILE_NAME, Seal, load_master_key
from provd.system.small_files import exists


def find_missing(file: Path | None) -> list[str]:
    """Return what this machine lacks after a restore of the database, each with what to do.

    `file` is the configuration file.
    """
    config = load_settings(file, os.environ)
    with open_state(config) as store:
        missing = list(_missing_images(config, store))
        for find in (_missing_server_types, _missing_sealing_key):
            try:
                missing += find(config, store)
            except ConfigError as exc:
                missing.append(str(exc))
    try:
        check_config(file)
    except ConfigError as exc:
        missing.append(str(exc))
    return list(dict.fromkeys(missing))


def _missing_images(config: Config, store: Store) -> Iterator[str]:
    """Yield a message for each image in the database whose files are missing or have a problem."""
    files = ImageFiles(config.paths.images_dir)
    for image in store.read(images.everything):
        if files.problem(image):
            yield f"the files of the image {image.name} (SHA-256 {image.sha256}). {IMPORT_AGAIN}"


def _missing_server_types(config: Config, store: Store) -> Iterator[str]:
    """Yield a message if hosts in the database use server types that are not defined."""
    used = {host.server_type for host in store.read(hosts.everyone)}
    if unknown := sorted(used - open_server_types(config).current.keys()):
        yield f"the server types {', '.join(unknown)}. Restore {config.paths.server_types}."


def _missing_sealing_key(config: Config, store: Store) -> Iterator[str]:
    """Yield a message if the database key is missing, or does not decrypt the restored secrets.

    Raises `ConfigError` if the credentials for the cluster are unreadable, or encrypted with another key.
    """
    credentials = credentials_dir(os.environ)
    path = config.paths.state_dir / STATE_FILE_NAME
    if not exists(path) and not (credentials is not None and exists(credentials / CREDENTIAL_NAME)):
        yield (
            f"the database key {path}. Copy it there before you start provd, unless it is a systemd "
            "credential. Without it, provd cannot read the root password for new hosts, notification "
            "targets, power passwords, configuration backups, the keys of running rebuilds, "
            "or its access to a cluster that it created."
        )
        return
    seal = Seal(load_master_key(config.paths.state_dir, credentials))
    check = store.read(SealedValues(seal).check)
    if check.result is not Result.OK:
        yield f"the database key of the backup. {check.message} {check.advice}"
    cluster = read_cluster_credentials(config.credentials, credentials)
    ClusterAccess(config, open_server_types(config), cluster, store, seal).check()
