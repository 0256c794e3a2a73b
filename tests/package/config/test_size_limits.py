"""A huge file, given by mistake, is refused with the limit before it is read."""

import pytest

from provd.baremetal.images.tools import Tools
from provd.cli.client import Client, login_file
from provd.cli.errors import WrongUse
from provd.cli.offline import restore_backup
from provd.config.provisioning import read_credential
from provd.config.yaml_file import Document
from provd.domain.errors import BadImage, ConfigError, StoreError
from provd.system.http.certificate import server_context
from provd.system.keys import read_master_key
from support.example_config import EXAMPLES


@pytest.mark.parametrize(
    ("read", "limit"),
    [
        (Document, "262144 bytes"),
        (server_context, "1048576 bytes"),
        (lambda file: Client().login, "1048576 bytes"),
        (lambda file: read_credential(file, "secret", None), "4096 bytes"),
        (lambda file: read_master_key(file, 0), "4096 bytes"),
        (lambda file: Tools(file.parent).add(file, "tool.efi", None, print), "4 GiB"),
        (lambda file: restore_backup(EXAMPLES / "provisioning.yaml", file), "16 GiB"),
    ],
)
def test_limit(tmp_path, monkeypatch, read, limit):
    for name in ("XDG_CONFIG_HOME", "STATE_DIRECTORY"):
        monkeypatch.setenv(name, str(tmp_path))
    file = login_file()
    file.parent.mkdir()
    file.touch(0o600)
    with file.open("wb") as sparse:
        sparse.truncate(17 << 30)
    with pytest.raises((BadImage, ConfigError, StoreError, WrongUse), match=limit):
        read(file)
