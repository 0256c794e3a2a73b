"""From the sign-in link of a new installation to its first new node, in a browser."""

import os
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from playwright.sync_api import expect, sync_playwright

from components.service.container import LINK, Container
from components.service.neighbours import MIRROR, PC, Neighbours, neighbours
from deploy.lab.homelab import CLUSTER_IP, CLUSTER_PASSWORD
from support.browser import chromium
from support.browser.first_hour import walk
from support.timeouts import TIMEOUT

needs_chromium = pytest.mark.skipif(chromium.find() is None, reason="missing: chromium")


def add_first_node(machine: Container, printed: str, directory: Path) -> None:
    """`printed` is the output of the installation. Only the test needs to set the mirror."""
    [link] = re.findall(rf"{re.escape(LINK)}\S+", printed)
    machine.run("provd", "settings", "set", "proxmox.iso_mirror", MIRROR)
    with neighbours(machine.leader, directory) as others, ThreadPoolExecutor(1) as thread:
        name, fingerprint = thread.submit(browse, machine.leader, link, others).result()
        assert fingerprint == others.cluster.fingerprint("pve1")
        nodes = others.cluster.read().nodes
        assert {name for name, node in nodes.items() if node.online} == {"pve1", "pve2", "pve3", name}
        assert {address for address, count in others.wipes().items() if count} == {PC.ip}
    assert ":67 " in machine.run("ss", "--udp", "--listening", "--numeric")
    assert "proxmox-ve_9.1-1" in machine.run("provd", "image", "list")
    assert "Traceback" not in machine.run("journalctl", "-u", "provd")
    assert list((machine.root / "etc/provd").iterdir()) == []


def browse(leader: int, link: str, others: Neighbours) -> tuple[str, str]:
    """Run it in a thread of its own, which stays in the network of the process `leader`."""
    with open(f"/proc/{leader}/ns/net") as network:
        os.setns(network, os.CLONE_NEWNET)
    # A proxy of this computer is not in that network.
    environ = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    expect.set_options(timeout=TIMEOUT * 1000)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(
            executable_path=chromium.find(), args=["--no-sandbox"], env=environ
        )
        page = browser.new_context(ignore_https_errors=True).new_page()
        page.set_default_timeout(TIMEOUT * 1000)
        page.goto(link)
        page.get_by_role("button", name="Sign in").click()
        try:
            expect(page.locator("#live")).to_have_text("live")
            page.get_by_role("link", name="Manual").click()
            expect(page.get_by_role("img", name="The dashboard")).not_to_have_js_property("naturalWidth", 0)
            page.get_by_role("link", name="Overview", exact=True).first.click()
            expect(page.locator("#navigation [aria-current=page]")).to_be_visible()
            expect(page.locator("#live")).to_have_text("live")
            return walk(page, address=CLUSTER_IP, password=CLUSTER_PASSWORD, boot_new_pc=others.boot_new_pc)
        finally:
            print(page.url, page.locator("body").inner_text())
