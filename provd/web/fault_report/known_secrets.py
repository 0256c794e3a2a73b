"""Collects the secrets of this provd, so that a report can be searched for them."""

from base64 import b64encode
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from provd.admin.settings.layers import open_server_types
from provd.admin.settings.sealing import open_setting, secrets_in
from provd.config.provisioning import Config, read_credential
from provd.domain.errors import ConfigError, StoreError
from provd.domain.text.secrets import Secret
from provd.store.admin import settings
from provd.store.baremetal import power
from provd.store.database import Db
from provd.system.keys import Seal


def configured(config: Config, credentials: Path | None) -> Iterator[Secret]:
    """Yield the secrets in the YAML files, in the files that they name, and in systemd's credentials.

    Files that cannot be read are skipped.
    """
    named = config.credentials
    targets = config.notify.values()
    yield from filter(None, [named.root_password_hash, config.heartbeat.url])
    yield from filter(
        None, [secret for target in targets for secret in (target.url, target.webhook, target.secret)]
    )
    files = [
        named.cluster_password_file,
        named.cluster_token_file,
        named.cluster_ssh_key_file,
        named.infrastructure_token_file,
        *(file for target in targets for file in (target.url_file, target.secret_file)),
    ]
    with suppress(OSError):
        files += credentials.iterdir() if credentials is not None else ()
    with suppress(ConfigError):
        types = open_server_types(config).from_file.values()
        files += [getattr(driver, "password_file", None) for kind in types for driver in kind.power]
    for file in filter(None, files):
        with suppress(ConfigError):
            yield from filter(None, [read_credential(file, file.name, None, lines=True)])
    # A mirror's URL cannot have a password, but its path can have a token.
    yield Secret(config.proxmox.iso_mirror)


def sealed(db: Db, seal: Seal) -> Iterator[Secret]:
    """Yield the sealing key, and the secrets in the stored settings and power passwords that it decrypts."""
    yield from (Secret(seal.master.hex()), Secret(b64encode(seal.master).decode()))
    for row in settings.everything(db):
        yield from map(Secret, secrets_in(row.key, open_setting(row, seal)))
    for _, context, password in power.all_passwords(db):
        with suppress(StoreError):
            yield Secret(seal.open(password, context).decode())
