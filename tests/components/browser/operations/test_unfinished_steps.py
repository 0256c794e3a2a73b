"""A failed step stays visible until it is repaired or dismissed."""

import pytest
from playwright.sync_api import expect

from support.browser.homelab import open_homelab
from support.browser.pages import open_page


@pytest.fixture
def lab(tmp_path):
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        yield lab


def test_a_failed_step_is_repeated_and_dismissed(lab, page, screenshots):
    machine = lab.machine()
    host = lab.register(machine, options={"profile": {"packages": ["no-such-package"]}})
    operation = lab.rebuild(host)
    lab.power_on(machine)
    lab.until_over(operation)
    open_page(page, f"/ops/{operation['id']}")
    expect(page.locator("#steps [data-outcome=failed]")).to_contain_text("no-such-package")
    screenshots.observe(page, "operation-leftovers")
    page.get_by_role("button", name="Apply the profile").click()
    expect(page.locator("#plan-changes")).to_contain_text("no-such-package")
    page.locator("#plan-go").click()
    expect(page.locator("#outcome")).to_contain_text("failed")

    open_page(page, f"/hosts/{host['id']}")
    expect(page.locator("#leftovers")).to_contain_text("no-such-package")
    page.locator("#leftovers summary").click()
    page.locator("#leftovers").get_by_role("button", name="Dismiss").click()
    expect(page.locator("#leftovers")).to_have_count(0)
    page.locator("#open-rebuild").click()
    page.locator("#plan-steps summary").click()
    expect(page.locator("#plan-steps")).to_contain_text("Remove its old entry")
    assert machine.wipes() == 1
