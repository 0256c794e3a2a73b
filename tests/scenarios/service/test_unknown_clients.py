"""Machines on one network segment: only the real one gets the answer file."""

import json
import os
import re
import sys
from pathlib import Path

import pytest
import yaml

from deploy.lab.homelab import prepare
from deploy.lab.machine.hardware import nuc
from deploy.lab.machine.reports import system_information
from support.namespaces import Namespace, appears, bridge, namespaces, needs_namespaces, plug

pytestmark = pytest.mark.real

MAC = "52:54:00:00:00:07"
PORT = 8080
URL = f"http://10.78.0.1:{PORT}"
TOKEN = "provd_a-token-for-this-test-only-0123456789"


def send(client: Namespace, url: str, body: object = None, *options: str) -> tuple[int, str]:
    """Status and body of the response."""
    data = ("--json", json.dumps(body)) if body is not None else ()
    out = client.run("curl", "-s", "-m", "30", "-w", "\n%{http_code}", *data, *options, url)
    text, _, status = out.rpartition("\n")
    return int(status), text


@needs_namespaces
async def test_a_request_from_another_network_card_gets_no_answer(tmp_path: Path) -> None:
    """It knows the host's MAC address and everything that its installer sends. The rebuild continues.

    On an IPv6 socket, clients have other addresses than in the ARP table.
    """
    lab = prepare(tmp_path / "lab", port=PORT, trusted=False)
    document = yaml.safe_load(lab.configuration.read_text())
    document["server"] = {"public_url": URL, "listen": f"[::]:{PORT}"}
    del document["proxmox"]["existing_node"], document["proxmox"]["join_fingerprint"]
    lab.configuration.write_text(yaml.safe_dump(document))
    log = tmp_path / "provd.log"
    with namespaces("provd", "nuc", "stranger") as (provd, machine, outsider):
        bridge(provd, "lan", "10.78.0.1/24")
        plug(machine, "eth0", provd, "lan", "10.78.0.7/24")
        machine.ip("link", "set", "eth0", "address", MAC)
        plug(outsider, "eth0", provd, "lan", "10.78.0.66/24")
        serve = (sys.executable, "-m", "provd", "serve", "--config", str(lab.configuration))
        async with provd.process(*serve, log=log, env={**os.environ, "PROVD_API_TOKEN": TOKEN}) as daemon:
            await appears(daemon, log, r"listening on")
            operator = ("-H", f"Authorization: Bearer {TOKEN}")
            local = f"http://127.0.0.1:{PORT}"
            options = {"disks": [nuc(MAC, "10.78.0.7").disks[0].serial]}
            host = {"mac": MAC, "server_type": "nuc", "options": options}
            status, text = send(provd, f"{local}/api/hosts", host, *operator)
            assert status == 201, text
            status, text = send(provd, f"{local}/api/hosts/1/rebuild", {}, *operator)
            assert status == 202, text
            assert "proxmox-start-auto-installer" in send(machine, f"{URL}/ipxe/{MAC}")[1]

            request = system_information(nuc(MAC, "10.78.0.7"), "9.1")
            assert send(outsider, f"{URL}/api/boot/answer", request)[0] == 404
            history = send(provd, f"{local}/api/activity", None, *operator)[1]
            assert re.search("10.78.0.66 requested an answer file and was rejected: .* network card", history)
            status, answer = send(machine, f"{URL}/api/boot/answer", request)
            assert status == 200
            assert "root-password-hashed" in answer
            assert '"installing"' in send(provd, f"{local}/api/hosts/1", None, *operator)[1]
