"""Renders a first look as the page Recovery, in one file that needs no other."""

import re

from markupsafe import Markup

from provd.first_look.advice import INSTALLING_ADDS
from provd.first_look.look import FirstLook
from provd.web.http.assets import dashboard_assets
from provd.web.recovery.forecast_page import forecast_context
from provd.web.rendering import environment

_STYLES = ("common/base.css", "common/checks.css", "recovery/forecast.css", "recovery/risk.css")


def render_page(look: FirstLook) -> str:
    """Return the HTML of the page, with its styles, and without scripts and buttons."""
    styles = "\n".join(dashboard_assets()[name].body.decode() for name in _STYLES)
    return (
        environment()
        .get_template("recovery/first-look.html")
        .render(
            **forecast_context(look.forecasts, look.gaps),
            styles=Markup(re.sub(r"(?s)/\*.*?\*/", "", styles)),  # noqa: S704  # provd's own files
            installing_adds=INSTALLING_ADDS,
            role="view",
            host_ids={},
            is_file=True,
        )
    )
