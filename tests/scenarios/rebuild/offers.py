"""Reads what provd offers the owner of pve3 now: the buttons on its pages, and the commands in its advice."""

import re
from html.parser import HTMLParser

from scenarios.rebuild.failed_boots import HOST

_VOID = ("meta", "link", "input", "img", "br")
_COMMAND = re.compile(r"(provd|qm|pct|pvecm|pvesr|ha-manager|systemctl|journalctl|rm|mv) .+")


class _Page(HTMLParser):
    """The buttons that can be pressed, and the commands, outside of dialogs and logs."""

    def __init__(self, source):
        super().__init__()
        self.offers = set()
        self._open = []
        self.feed(source)

    def handle_starttag(self, tag, attrs):
        if tag not in _VOID:
            self._open.append((tag, dict(attrs), []))

    def handle_data(self, data):
        for _, _, texts in self._open:
            texts.append(data)

    def handle_endtag(self, tag):
        if tag in _VOID:
            return
        is_shown = any(name == "main" for name, _, _ in self._open) and not any(
            name == "dialog" or "hidden" in attributes or "log" in _classes(attributes)
            for name, attributes, _ in self._open
        )
        _, attributes, texts = self._open.pop()
        text = " ".join("".join(texts).split())
        if not is_shown or "aria-disabled" in attributes or "disabled" in attributes:
            return
        if tag == "code" and _COMMAND.fullmatch(text):
            self.offers.add(text)
        elif tag == "button" or (tag == "a" and "button" in _classes(attributes)):
            forms = [form.get("id") for name, form, _ in self._open if name == "form"]
            self.offers.add(" ".join(filter(None, [f"[{text}]", *forms, attributes.get("value")])))


def _classes(attributes):
    return (attributes.get("class") or "").split()


def commands_in(text):
    """Return the commands between backticks, and a command of provd that ends a sentence after a colon."""
    found = [*re.findall(r"`([^`]+)`", text), *re.findall(r"(?m): (provd [\w -]+)$", text)]
    return [command for command in found if _COMMAND.fullmatch(command)]


async def offers_of(world):
    """Return each offer as a text. A button has its label in brackets, then its form and its value."""
    [operation] = (await world.call("GET", "/api/operations?limit=1"))["operations"]
    offers = set()
    for path in ("/hosts/1", f"/ops/{operation['id']}"):
        response = await world.client.get(path)
        assert response.status_code == 200, path
        offers |= _Page(response.text).offers
    texts = await world.messages(operation)
    texts += [step["message"] for step in (await world.call("GET", f"{HOST}/leftovers"))["leftovers"]]
    for alert in (await world.call("GET", "/api/health"))["attention"]:
        texts += [alert["message"], alert["advice"], f"`{alert['action']['command']}`"]
    return offers | {command for text in texts for command in commands_in(text)}
