"""The keys in root's authorized_keys: the normal case, and how they can leak into the cluster."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from deploy.lab.cluster import first_boot_updatecerts
from project.lab.cluster_lab import EPHEMERAL, Lab, open_lab


@pytest.fixture
async def lab(tmp_path: Path) -> AsyncIterator[Lab]:
    async with open_lab(tmp_path) as lab:
        (lab.newcomer / "root/.ssh/authorized_keys").write_text(EPHEMERAL)  # as the installer: no newline
        yield lab


def home(lab: Lab) -> Path:
    return lab.newcomer / "root/.ssh/authorized_keys"


def own_key(lab: Lab) -> str:
    return (lab.newcomer / "root/.ssh/id_rsa.pub").read_text().rstrip("\n")


async def test_first_boot(lab: Lab) -> None:
    """The first start of pveproxy moves the file to /etc/pve, adds the node's key, and leaves a link."""
    first_boot_updatecerts(lab.newcomer)
    private = lab.newcomer / "etc/pve/priv/authorized_keys"
    assert home(lab).readlink() == private
    assert private.read_text() == f"{EPHEMERAL}\n{own_key(lab)}\n"
    assert private.stat().st_mode & 0o777 == 0o600
    assert not home(lab).with_name("authorized_keys.org").exists()
    assert (await lab.run(lab.newcomer, "pvecm", "updatecerts")).status == 0
    assert private.read_text() == f"{EPHEMERAL}\n{own_key(lab)}\n"


async def test_normal_join_forgets_the_key(lab: Lab) -> None:
    """It was in the /etc/pve of the host. The cluster gets only the key of its root."""
    first_boot_updatecerts(lab.newcomer)
    await lab.join()
    assert home(lab).is_symlink()
    assert EPHEMERAL not in lab.cluster.authorized_keys()
    assert own_key(lab) in lab.cluster.authorized_keys()


@pytest.mark.parametrize("name", ["authorized_keys", "authorized_keys.org"])
async def test_a_regular_file_leaks_at_the_next_updatecerts(lab: Lab, name: str) -> None:
    """pveproxy copies its keys to all nodes when it starts."""
    await lab.join()
    home(lab).with_name(name).unlink(missing_ok=True)
    home(lab).with_name(name).write_text(EPHEMERAL)
    ended = await lab.run(lab.newcomer, "pvecm", "updatecerts", "--silent")
    assert ended.out == ""
    assert ended.status == 0
    assert home(lab).is_symlink()
    assert EPHEMERAL in lab.cluster.authorized_keys()


async def test_rsa_keys_are_merged_once_and_nothing_is_removed(lab: Lab) -> None:
    """Duplicate RSA keys are removed, but not duplicate ed25519 keys and older lines."""
    first_boot_updatecerts(lab.newcomer)
    shared = lab.cluster.pve / "priv/authorized_keys"
    old = "ssh-rsa AAAAB3old root@pve5"
    shared.write_text(f"{EPHEMERAL}\n{EPHEMERAL}\n{old}\n{old}\n")
    await lab.join()
    assert lab.cluster.authorized_keys() == [EPHEMERAL, EPHEMERAL, old, own_key(lab)]
