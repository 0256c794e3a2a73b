"""The dashboard over HTTPS, with provd's own certificate."""

from playwright.sync_api import Browser, expect

from deploy.lab.homelab import free_port
from support.browser.homelab import Homelab
from support.browser.pages import open_page, tile


def test_the_dashboard_is_live_over_https(chromium: Browser, lab: Homelab) -> None:
    """After the certificate was accepted: the session, the event stream and changes."""
    url = f"https://127.0.0.1:{free_port()}"
    lab.stop()
    lab.configure(lambda document: document.update(https={"listen": url.removeprefix("https://")}))
    lab.start()
    context = chromium.new_context(base_url=url, ignore_https_errors=True)
    page = context.new_page()
    page.goto(lab.sign_in_link().replace(lab.url, url))
    page.get_by_role("button", name="Sign in").click()
    page.wait_for_url(f"{url}/")
    open_page(page, "/")
    host = lab.register(lab.machine())
    expect(tile(page, host)).to_be_visible()
    page.goto("/access")
    page.locator("#sessions").get_by_role("button", name="Revoke…").click()
    page.get_by_role("button", name="Revoke", exact=True).click()
    expect(page.locator("#signed-out")).to_be_visible()
    context.close()
