"""The page Settings."""

from collections.abc import Mapping, Sequence
from typing import Any, Literal, get_args, get_origin

import attrs
from quart import Blueprint, Response

from provd.admin.settings import keys, review
from provd.config.provisioning import Unknown
from provd.domain.baremetal.power import HostPowerDriver
from provd.domain.checks import Result, check_view
from provd.domain.notifications import Topic
from provd.domain.provisioning.install_plan import KEYBOARDS, RAIDS
from provd.domain.provisioning.products import Product
from provd.domain.provisioning.timezones import TIMEZONES
from provd.domain.text.input_parser import is_list
from provd.domain.text.labels import BOOT_MODES
from provd.monitoring.notifications.heartbeat import HEARTBEAT
from provd.parts import Parts
from provd.web.monitoring.notifications import targets_view
from provd.web.rendering import Pages
from provd.web.settings.views import settings_view

CHOICES: Mapping[str, Sequence[str | tuple[str, str]]] = {
    "keyboard": sorted(KEYBOARDS),
    "timezone": sorted(TIMEZONES),
    "filesystem": list(RAIDS),
    "boot_mode": BOOT_MODES,
    "raid": sorted({level for levels in RAIDS.values() for level in levels}),
    "unknown": list(Unknown),
    "events": list(Topic),
}
"""The values that the page offers for each setting with a fixed choice."""


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the route of the page `/settings`."""
    routes = Blueprint("settings_page", __name__)

    @routes.get("/settings")
    async def show_page() -> Response:
        page = pages.open("settings/settings.html")
        view = settings_view(parts)
        by_key = {setting["key"]: setting for setting in view["settings"]}
        checks = (
            review.example_values(parts.config, parts.server_types),
            parts.store.read_cached(parts.admin.sealed_values.check),
        )
        return page.draw(
            view=view,
            settings=by_key,
            types=keys.named(by_key, keys.SERVER_TYPES),
            targets=keys.named(by_key, keys.NOTIFY),
            deliveries={target["name"]: target for target in targets_view(parts.monitoring.notifier)},
            beat=parts.app_state.background_jobs.record(HEARTBEAT),
            checks=[check_view(check) for check in checks if check.result is not Result.OK],
            member=parts.proxmox.access.section.existing_node,
            state_dir=parts.config.paths.state_dir,
            choices=CHOICES,
            products=[(product.value, product.label) for product in Product],
            drivers=dict(map(driver_fields, get_args(HostPowerDriver))),
        )

    return routes


def driver_fields(driver: type[Any]) -> tuple[str, list[dict[str, object]]]:
    """Return a power driver's name, and a description of the form input for each of its settings.

    The password and its file are left out.
    """
    fields = attrs.fields_dict(driver)
    return str(fields["driver"].default), [
        {
            "name": name,
            "kind": _input_kind(field.type),
            "options": get_args(field.type) if get_origin(field.type) is Literal else (),
            "required": field.default is attrs.NOTHING,
            "default": field.default if isinstance(field.default, str | int) else "",
        }
        for name, field in fields.items()
        if name not in ("driver", "password", "password_file")
    ]


def _input_kind(field_type: Any) -> str:
    """Return the form input for a setting's type: `checkbox` for a bool, `words` for a list, else `text`."""
    if field_type is bool:
        return "checkbox"
    return "words" if is_list(field_type) else "text"
