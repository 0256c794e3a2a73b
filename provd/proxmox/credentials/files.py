"""Reads the credentials for the cluster from configured files or systemd credentials."""

from collections.abc import Mapping
from pathlib import Path

from attrs import frozen

from provd.config.provisioning import CredentialsSection, read_credential
from provd.domain.errors import ConfigError, Invalid
from provd.domain.text.secrets import Secret
from provd.proxmox.credentials.api_token import ApiToken
from provd.system.keys import KeyPair
from provd.system.ssh.private_key import parse_private_key


@frozen(kw_only=True)
class ClusterCredentials:
    """provd's credentials for the cluster. Missing ones are None."""

    password: Secret | None = None
    """The password of root@pam."""
    token: ApiToken | None = None
    key: KeyPair | None = None
    """The key for SSH as root."""

    @property
    def has_own_access(self) -> bool:
        """Whether provd can read and change the cluster without the root password."""
        return self.token is not None and self.key is not None


def read_cluster_credentials(section: CredentialsSection, directory: Path | None) -> ClusterCredentials:
    """Read the root password, the API token and the SSH key from their files.

    `directory` has systemd's credentials. Raises `ConfigError` for a missing or invalid file.
    """
    return ClusterCredentials(
        password=read_credential(section.cluster_password_file, "cluster-password", directory),
        token=read_token(section, directory),
        key=read_key(section, directory),
    )


def read_token(section: CredentialsSection, directory: Path | None) -> ApiToken | None:
    """Read the API token from its file or systemd credential, or return None if there is none.

    Raises `ConfigError`.
    """
    text = read_credential(section.cluster_token_file, "cluster-token", directory, lines=True)
    try:
        return ApiToken.parse(text) if text is not None else None
    except Invalid as exc:
        raise ConfigError(f"{section.cluster_token_file or 'cluster-token'}: this {exc}") from exc


def read_key(section: CredentialsSection, directory: Path | None) -> KeyPair | None:
    """Read the SSH key from its file or systemd credential, or return None if there is none.

    Raises `ConfigError`.
    """
    text = read_credential(section.cluster_ssh_key_file, "cluster-ssh-key", directory, lines=True)
    try:
        return parse_private_key(text) if text is not None else None
    except Invalid as exc:
        raise ConfigError(f"{section.cluster_ssh_key_file or 'cluster-ssh-key'}: this {exc}") from exc


def credentials_dir(environ: Mapping[str, str]) -> Path | None:
    """Return the directory with the systemd credentials of LoadCredential=, or None if there is none."""
    directory = environ.get("CREDENTIALS_DIRECTORY")
    return Path(directory) if directory else None
