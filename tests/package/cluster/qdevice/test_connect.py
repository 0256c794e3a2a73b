"""A new node and the QDevice. The table of nodes is that of corosync 3.1."""

import pytest

from provd.cluster.ok_to_stop.replies import parse_votes, votes_command
from provd.cluster.qdevice import connect
from provd.domain.errors import ProfileFailed
from support.fake_root import FakeRoot

KEY = "etc/corosync/qdevice/net/nssdb/key4.db"
QUORUMTOOL = """
printf 'Total votes:      3\\nQuorum:           2  \\n'
echo "    Nodeid      Votes    Qdevice Name"
echo "         1          1    A,V,NMW pve1"
echo "         2          1 $(cat run/flags) pve2 (local)"
echo "         0          1            Qdevice"
"""


def node(path):
    host = FakeRoot(path)
    host.put("etc/pve/corosync.conf", "quorum {\n  device {\n    model: net\n  }\n}\n")
    host.put("run/flags", "NR")
    host.program("corosync-quorumtool", QUORUMTOOL)
    host.program("dpkg-query")
    host.program("apt-get", 'case "$*" in *" update") echo "E: 401 Unauthorized" >&2; exit 100;; esac')
    host.program("systemctl", f'[ "$1" != start ] || {{ [ -e {KEY} ] && echo A,V,NMW >run/flags; }}')
    return host


async def not_needed():
    raise AssertionError("no certificate has to be copied")


async def test_gets_the_certificate_of_another_node_without_a_subscription(tmp_path):
    api = node(tmp_path / "member")
    new = node(tmp_path / "new")
    api.put(KEY, "secret", 0o660)

    async def export():
        return (await api.run(connect.export_command())).stdout

    assert parse_votes(await new.run(votes_command())).qdevice_voters == {1}
    await connect.connect(new.run, export)
    assert parse_votes(await new.run(votes_command())).qdevice_voters == {1, 2}
    assert new.read(KEY) == "secret"
    assert (new.root / KEY).stat().st_mode & 0o777 == 0o660
    assert "systemctl -q enable corosync-qdevice" in new.calls()

    new.put("run/calls", "")
    await connect.connect(new.run, not_needed)
    assert set(new.calls()) == {"corosync-quorumtool -s"}


@pytest.mark.parametrize("flags", ["A,NV,NMW", "NA,V,NMW", "NR"])
async def test_a_running_service_is_not_a_vote(tmp_path, monkeypatch, flags):
    monkeypatch.setattr(connect, "VOTE_SECONDS", 0.2)
    host = node(tmp_path)
    host.put(KEY, "secret")
    host.put("run/flags", flags)
    host.program("systemctl")
    with pytest.raises(ProfileFailed, match="does not get its vote"):
        await connect.connect(host.run, not_needed)


async def test_an_unreadable_configuration_does_not_mean_that_there_is_none(tmp_path):
    host = node(tmp_path)
    host.put("etc/pve/corosync.conf", "quorum {\n}\n")
    assert not await connect.is_configured(host.run)
    (host.root / "etc/pve/corosync.conf").unlink()
    with pytest.raises(ProfileFailed, match="cannot be read"):
        await connect.is_configured(host.run)
