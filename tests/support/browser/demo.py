"""Runs `deploy/try`, and takes the steps of its tour like a visitor."""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from playwright.sync_api import Locator, Page, expect

from deploy.lab.homelab import free_port

DEPLOY = Path(__file__).parents[3] / "deploy"


@contextmanager
def running_demo(directory: Path, *arguments: str) -> Iterator[str]:
    """Gives the sign-in link."""
    own = {"PROVD_PORT": str(free_port()), "PROVD_STATE_DIR": str(directory), "PROVD_VENV": sys.prefix}
    command = [DEPLOY / "try", *arguments]
    with subprocess.Popen(command, env=os.environ | own, stdout=subprocess.PIPE, text=True) as demo:
        try:
            link = next((line.strip() for line in demo.stdout if "/sign-in?" in line), None)
            assert link, "deploy/try has ended without a link"
            yield link
        finally:
            demo.terminate()


def enter(page: Page, link: str) -> None:
    page.goto(link)
    page.get_by_role("button", name="Sign in").click()
    expect(offer(page, "Simulated machines")).to_be_visible()
    page.wait_for_load_state()


def wait_for_forecast(page: Page) -> None:
    """provd looks for updates and takes its first forecast after the demo has printed its link."""
    offer(page, "Let pve3 die").wait_for()


def offer(page: Page, label: str) -> Locator:
    return page.locator("#demo").get_by_text(label, exact=True)


def finish(page: Page) -> None:
    """Wait on the page of an operation until it has ended."""
    page.wait_for_url("**/ops/*")
    outcome = page.locator("#outcome [data-word]:is([data-word=done], [data-word=failed])").first
    assert outcome.get_attribute("data-word") == "done", page.locator("main").inner_text()


def let_die(page: Page) -> None:
    offer(page, "Let pve3 die").click()
    offer(page, "Rescue its guests").click()
    page.wait_for_url("**/hosts/*")  # Its buttons work once it has loaded.


def rescue(page: Page) -> None:
    page.locator("#open-rescue").click()
    page.get_by_role("dialog").get_by_label("is off, and stays off").check()
    page.locator("#plan-go").click()
    finish(page)


def bring_back(page: Page) -> None:
    offer(page, "Bring pve3 back").click()
    page.get_by_role("dialog").get_by_label("is off, and stays off").check()
    _erase(page)
    finish(page)


def return_guests(page: Page) -> None:
    offer(page, "Return the guests").click()
    page.locator("#plan-go").click()
    finish(page)


def update(page: Page) -> None:
    page.goto("/updates")
    page.get_by_role("button", name="Update the cluster…").click()
    page.locator("#plan-go").click()
    expect(offer(page, "Let pve3 die")).to_be_hidden()
    expect(offer(page, "Let pve3 die")).to_be_visible()


def inspect_new_machine(page: Page) -> None:
    page.goto("/add")
    page.get_by_role("button", name="Install…").click()
    expect(page.locator("[name=disks]:checked")).to_have_count(1)


def install_new_machine(page: Page) -> None:
    page.locator("#plan-form").get_by_role("button", name="Install").click()
    finish(page)


def host_page(page: Page) -> str:
    [host] = (host for host in page.request.get("/api/hosts").json()["hosts"] if host["hostname"] == "pve3")
    return f"/hosts/{host['id']}"


def start_rebuild(page: Page) -> None:
    page.goto(f"{host_page(page)}#rebuild")
    _erase(page)


def _erase(page: Page) -> None:
    page.get_by_role("dialog").get_by_label("To erase, type pve3").fill("pve3")
    page.locator("#plan-go").click()
