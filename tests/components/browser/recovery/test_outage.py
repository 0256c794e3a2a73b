"""The page of a dead node, when provd cannot plan its rescue."""

from playwright.sync_api import expect

from package.web.stored_cluster import see
from support.browser.dashboard import open_dashboard
from support.browser.pages import open_page


def test_a_plan_that_failed_can_be_asked_for_again(tmp_path, visit, browser_errors):
    with open_dashboard(tmp_path, 3) as dashboard:
        dashboard.do(see, dead=["pve3"])
        page = visit(dashboard)
        plan = "**/rescue?dry_run=true"
        again = page.locator("#outage").get_by_role("button", name="Check again")
        browser_errors.announce("503")
        page.route(plan, lambda route: route.fulfill(status=503, json={"detail": "No luck."}))
        open_page(page, "/hosts/3")
        expect(page.locator("#outage-told")).to_contain_text("could not look")

        page.unroute(plan)
        again.click()
        expect(page.locator("#outage-plan")).to_contain_text("provd cannot read the cluster.")

        page.route(plan, lambda route: route.fulfill(content_type="text/html", body="<div>A plan</div>"))
        again.click()
        expect(page.locator("#outage-plan")).to_have_text("A plan")
        expect(again).to_be_hidden()
