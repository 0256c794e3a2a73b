"""Reads all credential files before provd starts, so that one start reports every mistake in them."""

from collections.abc import Callable, Mapping
from functools import partial

from provd.config.provisioning import Config, read_credential
from provd.domain.errors import ConfigError
from provd.monitoring.notifications.notifier import read_target
from provd.proxmox.credentials.files import credentials_dir, read_key, read_token


def check_credential_files(config: Config, environ: Mapping[str, str]) -> None:
    """Read each configured credential file, and raise `ConfigError` with a line for each unusable one."""
    section = config.credentials
    directory = credentials_dir(environ)
    readers: list[Callable[[], object]] = [
        partial(read_credential, section.cluster_password_file, "cluster-password", directory),
        partial(read_token, section, directory),
        partial(read_key, section, directory),
        *(
            partial(read_target, name, target, directory)
            for name, target in config.notify.items()
            if target.url_file or target.secret_file
        ),
    ]
    if config.infrastructure.base_url:
        readers.append(
            partial(read_credential, section.infrastructure_token_file, "infrastructure-token", directory)
        )
    problems = []
    for read in readers:
        try:
            read()
        except ConfigError as exc:
            problems.append(str(exc))
    if problems:
        raise ConfigError("\n".join(problems))
