"""The reference of the API can be searched by method and path."""

from playwright.sync_api import expect

from support.browser.pages import open_page


def test_a_method_and_a_path_find_an_endpoint(lab, page):
    open_page(page, "/api/docs")
    found = page.locator(".endpoints li:not([hidden])")
    page.locator("#api-search").fill("post /api/hosts/7/phone-home")
    expect(found).to_have_count(1)
    expect(found).to_contain_text("Report the first boot")
    page.locator("#api-search").fill("delete /ipxe")
    expect(found).to_have_count(0)
