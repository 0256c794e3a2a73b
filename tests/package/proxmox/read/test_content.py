"""A storage is listed without pvesh where the modules of Proxmox VE load."""

import pytest

from provd.domain.errors import ClusterFailed
from provd.proxmox.read.backups import read_backups
from support.fake_root import FakeRoot

ROW = '{volid => "$_[2]{storage}:$_[2]{content}/ct/100/$_[2]{node}", size => 9, ctime => 5}'


def node_with(directory, handle, setup="sub setup_default_cli_env {}"):
    node = FakeRoot(directory)
    modules = {
        "JSON": "use JSON::PP (); sub to_json { JSON::PP->new->canonical($_[1]{canonical})->encode($_[0]) }",
        "PVE::RPCEnvironment": setup,
        "PVE::API2::Storage::Content": "sub find_handler { ($_[0], {}) } sub handle { " + handle + " }",
    }
    for name, code in modules.items():
        node.put(f"usr/share/perl5/{name.replace('::', '/')}.pm", f"package {name}; {code} 1;")
    node.program("perl", 'exec /usr/bin/perl -I "$PROVD_ROOT/usr/share/perl5" "$@"')
    node.program("hostname", "echo pve1.example")
    node.program("pvesh", """echo '[{"ctime":5,"size":9,"volid":"nas:backup/ct/100/pvesh"}]'""")
    return node


@pytest.mark.parametrize(("changes", "by"), [({}, "pve1"), ({"setup": ""}, "pvesh")])
async def test_pvesh_only_answers_if_the_modules_have_changed(tmp_path, changes, by):
    [found] = await read_backups(node_with(tmp_path, f"[{ROW}]", **changes).run, "nas", [100])
    assert found.volume == f"nas:backup/ct/100/{by}"
    assert found.defect == ""


async def test_a_storage_that_fails_is_not_empty_and_is_asked_once(tmp_path):
    node = node_with(tmp_path, 'die "storage is not online"')
    with pytest.raises(ClusterFailed, match="is not online"):
        await read_backups(node.run, "nas", [100])
    assert not any(call.startswith("pvesh") for call in node.calls())


async def test_a_share_whose_server_is_gone_is_not_listed(tmp_path):
    node = node_with(tmp_path, f"[{ROW}]")
    node.put("proc/mounts", "nas:/backups /mnt/pve/nas nfs4 rw 0 0\n")
    assert await read_backups(node.run, "nas", [100])
    node.program("stat", "exit 137")  # What `timeout` returns after it has killed it.
    with pytest.raises(ClusterFailed, match="mount of the storage 'nas' does not answer"):
        await read_backups(node.run, "nas", [100])
