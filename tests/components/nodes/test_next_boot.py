"""The next boot of a node that is a container, with real apt, iproute2 and systemd."""

from components.nodes.node import needs_nodes, new_node
from provd.host_os.apt import commands
from provd.host_os.apt.replies import parse_updates
from provd.host_os.next_boot.checks import check_next_boot
from provd.host_os.next_boot.facts import read_next_boot

pytestmark = needs_nodes


async def test_a_container_is_ready_until_its_files_change():
    async def results():
        return [
            (check.name, check.result) for check in check_next_boot("pve3", await read_next_boot(node.run))
        ]

    async def other_releases():
        return parse_updates(await node.run(commands.read_command(refresh=False))).other_releases

    with new_node() as node:
        assert await results() == [("next boot", "ok")]
        assert await other_releases() == ()
        node.sh("sed -i s/192.0.2.3/192.0.2.4/ /etc/network/interfaces")
        source = "deb http://me:secret@download.proxmox.com/debian/pve bookworm pvetest"
        node.sh(f"echo {source} >/etc/apt/sources.list")
        assert await results() == [("management address", "blocked")]
        assert await other_releases() == ("bookworm (http://download.proxmox.com/debian/pve)",)
