"""The ways to move sshd to another port."""

import pytest

from provd.cluster.connect.ssh_ports import COMMAND, parse_ports
from support.fake_root import FakeRoot


@pytest.mark.parametrize(
    ("file", "text", "ports"),
    [
        ("ssh/sshd_config", "#Port 22\nGatewayPorts no\nListenAddress fd00::1\nListenAddress 10.0.0.1", []),
        ("ssh/sshd_config", "  port\t2222 # moved\r\nPort=22\nPort 2222\nPort 99999", [2222, 22]),
        ("ssh/sshd_config.d/a.conf", 'ListenAddress [::]:24\nListenAddress pve:25\nPort "26"', [24, 25, 26]),
        (
            "systemd/system/ssh.socket.d/a.conf",
            "ListenStream=\nListenStream=27\nListenStream=[::]:28",
            [27, 28],
        ),
    ],
)
async def test_each_port_is_found(tmp_path, file, text, ports):
    node = FakeRoot(tmp_path)
    node.put(f"etc/{file}", text)
    node.program("sshd", "echo port 22; echo listenaddress 0.0.0.0:2200")
    assert parse_ports((await node.run(COMMAND)).stdout) == [*ports, 2200]
