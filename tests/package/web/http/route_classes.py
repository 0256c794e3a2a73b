"""Finds the routes that belong to no class of requests."""

from quart import Quart

from provd.web.http.request_security import class_of


def unclassified(app: Quart) -> list[str]:
    """Return the URL rules without a class, which are closed by mistake."""
    return [rule.rule for rule in app.url_map.iter_rules() if class_of(rule.rule) is None]
