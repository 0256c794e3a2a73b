"""Tries the inventory's request `find` with the values of a host that does not exist."""

from collections.abc import Iterable, Mapping

from provd.config.provisioning import Config
from provd.domain.checks import Check, blocked, ok, warning
from provd.domain.errors import InventoryFailed
from provd.inventory.client import open_inventory
from provd.inventory.requests import preview, type_id_of

CHECK = "inventory"
NO_HOST = {
    "hostname": "provd-doctor",
    "ip": "192.0.2.255",
    "mac": "02:00:00:00:00:00",
    "hardware_id": "00000000-0000-4000-8000-000000000000",
    "serial": "PROVD-DOCTOR",
}


async def check_inventory(config: Config, environ: Mapping[str, str]) -> Iterable[Check]:
    """Check that the service accepts `find` and applies its filter. No result without described requests."""
    section = config.infrastructure
    if not section.base_url or section.create is None:
        return []
    if section.find is None:
        return [
            ok(CHECK, "Not tried: infrastructure.find is not set, and the other requests change entries.")
        ]
    server_type = next(iter(section.server_type_map), "")
    values = {**NO_HOST, "server_type_id": type_id_of(section, server_type)}
    try:
        async with open_inventory(config, environ) as client:
            found = await client.find(section.find, values)
    except InventoryFailed as exc:
        advice = "Check the service, its token and the section infrastructure. See `provd manual inventory`."
        return [blocked(CHECK, f"The request find failed: {exc}.", advice=advice)]
    request = preview(section, values)["find"]
    if found.blank_reply:
        message = f"The service answers find with {found.blank_reply}, which means no match or a wrong path."
        advice = (
            "Try the request with the values of an existing entry: `provd host inventory HOST --dry-run`."
        )
        return [warning(CHECK, message, request, advice)]
    if found.others:
        message = (
            f"The service seems to ignore the filter of find. Entries that do not match: {found.others}."
        )
        advice = "Correct infrastructure.find.path. provd compares each entry, but reads only one page."
        return [warning(CHECK, message, request, advice)]
    return [ok(CHECK, "The service answers the request find.", request)]
