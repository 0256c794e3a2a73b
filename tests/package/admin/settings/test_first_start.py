"""A daemon without a configuration, on a LAN of its own, set up with commands."""

import os
import sys
from pathlib import Path

import trio

from provd.baremetal.pxe import interfaces
from provd.baremetal.pxe.dhcp.probe import TRANSACTIONS, build_discover, parse_offer
from support.namespaces import appears, bridge, namespaces, needs_namespaces, plug
from support.timeouts import TIMEOUT


@needs_namespaces
async def test_dhcp_begins_after_the_confirmation(tmp_path):
    log = tmp_path / "log"
    empty = tmp_path / "provisioning.yaml"
    empty.write_text("{}")
    environ = {
        **os.environ,
        "PYTHONPATH": str(Path(interfaces.__file__).parents[3]),
        "PROVD_CONFIG": str(empty),
        "STATE_DIRECTORY": str(tmp_path / "state"),
        "RUNTIME_DIRECTORY": str(tmp_path / "run"),
    }
    command = (sys.executable, "-m", "provd")

    async def provd(*words, stdin=b""):
        done = await trio.run_process(
            own.command(*command, *words), env=environ, stdin=stdin, capture_stdout=True
        )
        return done.stdout.decode()

    with namespaces("provd", "lan") as (own, lan):
        async with own.process(*command, "serve", log=log, env=environ) as daemon:
            await appears(daemon, log, "web interface at http://localhost:8080")
            bridge(lan, "br0", "192.0.2.1/24")
            plug(own, "eth0", lan, "br0", "192.0.2.5/24")
            await appears(daemon, log, "web interface at https://192.0.2.5:8080")
            assert len(own.run("cat", "/proc/self/net/udp").splitlines()) == 1, "no UDP port is open"

            await provd("settings", "guide", "skip-network-boot")
            assert "cluster connect" in await provd("status")
            await provd("settings", "guide", "close")
            assert "cluster connect" not in await provd("status")
            assert "confirm-network" in await provd("settings", "guide", "open")
            await provd("settings", "confirm-network", "--yes")
            await provd("settings", "root-password", "--password-file", "-", stdin=b"correct horse\n")
            await appears(daemon, log, "PXE boot on eth0, address 192.0.2.5")
            with trio.socket.from_stdlib_socket(lan.udp(interface="br0", port=68)) as machine:
                xid, architecture = next(iter(TRANSACTIONS.items()))
                await machine.sendto(build_discover(architecture, xid), ("255.255.255.255", 67))
                with trio.fail_after(TIMEOUT):
                    offer, sender = await machine.recvfrom(1500)
            assert parse_offer(offer)
            assert sender[0] == "192.0.2.5"
            assert (await provd("check-config")).endswith("OK: the configuration is complete.\n")
        assert daemon.returncode == 0
    assert "correct horse" not in log.read_text()
