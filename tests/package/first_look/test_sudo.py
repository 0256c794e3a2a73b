"""The first look as a user other than root, with the real sudo and its own sudoers file."""

import tempfile
from pathlib import Path

import pytest

from provd.domain.errors import SshFailed
from provd.first_look.login import open_login
from support.fake_root import FakeRoot
from support.namespaces import needs_namespaces
from support.tiers import needs

pytestmark = [needs("sudo", "fish"), needs_namespaces]

SSH = """while [ "$1" != -- ]; do shift; done
cd /
HOME="$PROVD_ROOT/home" exec unshare --mount --net sh -ec '
    mount --bind "$PROVD_ROOT/etc/sudoers" /etc/sudoers
    mount -t tmpfs tmpfs /run
    exec setpriv --reuid nobody --regid nogroup --clear-groups fish --no-config -c "$0"' "$3"
"""
DEFAULTS = "Defaults env_keep += PROVD_ROOT, !fqdn, !syslog, !mailerpath\n"


@pytest.fixture
def node(monkeypatch):
    with tempfile.TemporaryDirectory() as directory:
        node = FakeRoot(Path(directory))
        node.root.chmod(0o755)
        node.put("etc/hostname", "pve1\n")
        node.put("etc/pve/priv/key", "only for root").parent.chmod(0o700)
        node.program("pvesh")
        node.program("ssh", SSH)
        monkeypatch.setenv("PATH", f"{directory}/usr/local/bin:/usr/bin")
        monkeypatch.setenv("PROVD_ROOT", directory)
        yield node


async def test_commands_run_as_root_with_its_programs(node):
    node.put("etc/sudoers", f"{DEFAULTS}nobody ALL=(ALL) NOPASSWD: ALL\n", 0o440)
    async with open_login("admin@pve1", print) as login:
        done = await login.run("pve1", "", 'command -v chroot; cat "$PROVD_ROOT/etc/pve/priv/key"')
    assert done.stdout == "/usr/sbin/chroot\nonly for root"


@pytest.mark.parametrize("rule", ["nobody ALL=(ALL) ALL", "nobody ALL=(ALL) NOPASSWD: /usr/bin/true", ""])
async def test_it_asks_for_no_password_and_says_what_it_needs(node, rule):
    node.put("etc/sudoers", f"{DEFAULTS}{rule}\n", 0o440)
    with pytest.RaisesGroup(pytest.RaisesExc(SshFailed, match="as root, or .* sudo without a password")):
        async with open_login("admin@pve1", print):
            pass
