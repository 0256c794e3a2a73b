"""Signing in with a Proxmox VE account, and its role on the page Access."""

from playwright.sync_api import expect

from deploy.lab.cluster.state import Account
from support.browser.pages import open_page


def test_an_account_gets_a_role_and_signs_in_with_its_second_factor(lab, visit, browser_errors, screenshots):
    browser_errors.announce("status of 401")
    with lab.world.cluster.edit() as state:
        state.accounts["anna@pve"] = Account(password="her password", tfa="totp recovery")
    lab.call("POST", "/api/cluster")  # provd has just started, and has not seen the quorum yet.
    admin = visit(lab, motion="reduce")
    open_page(admin, "/access")
    admin.get_by_role("button", name="Add an account").click()
    admin.get_by_label("Account, as").fill("anna@pve")
    admin.get_by_role("button", name="Save").click()
    row = admin.locator("#accounts tr", has_text="anna@pve")
    expect(row).to_contain_text("operate")

    page = visit(lab, motion="reduce", signed_in=False)
    page.goto("/security")
    expect(page.get_by_label("User name")).to_have_value("root")
    screenshots.observe(page, "sign-in-password")
    page.get_by_label("User name").fill("anna")
    page.get_by_label("Realm").select_option("pve")
    page.get_by_label("Password").fill("wrong")
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("Sign-in failed")
    screenshots.observe(page, "sign-in-refused")
    page.get_by_label("Password").fill("her password")
    page.keyboard.press("Enter")
    page.get_by_label("Second factor").fill("123456")
    screenshots.observe(page, "sign-in-second-factor")
    page.keyboard.press("Enter")
    expect(page).to_have_url(f"{lab.url}/security")

    row.get_by_role("button", name="Change").click()
    expect(admin.get_by_label("Account, as")).to_have_value("anna@pve")
    admin.locator("#account-role").select_option("view")
    admin.get_by_role("button", name="Save").click()
    expect(admin.locator("#sessions tr", has_text="anna@pve")).to_contain_text("view")
    screenshots.observe(admin, "access-accounts")
    page.goto("about:blank")
    row.get_by_role("button", name="Revoke").click()
    admin.locator("#end-dialog").get_by_role("button", name="Revoke").click()
    expect(row).to_have_count(0)
    page.goto("/")
    expect(page.get_by_label("Password")).to_be_visible()
