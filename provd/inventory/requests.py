"""Fills the values of a host into the requests that provisioning.yaml describes."""

import json
import re
from collections.abc import Mapping
from urllib.parse import quote

from attrs import evolve, frozen

from provd.config.inventory import (
    PLACEHOLDER,
    PLACEHOLDERS,
    Create,
    InfrastructureSection,
    InventoryRequest,
    Numeral,
    Remove,
    Update,
    has_dot_segment,
    placeholders_in,
)
from provd.domain.baremetal.identity import Identity, real_serials
from provd.domain.errors import RegistrationFailed
from provd.domain.hosts import Host

Values = Mapping[str, str | int]
"""The value of each placeholder. An empty text: the host has none."""

# The requests of provd's own protocol, as in `deploy/inventory-openapi.yaml`.
OWN_CREATE = Create(
    method="PUT",
    path="/servers/{hardware_id}",
    body={name: f"{{{name}}}" for name in ("hostname", "ip", "mac", "server_type_id")},
)
OWN_REMOVE = Remove(path=OWN_CREATE.path)


@frozen
class FilledRequest:
    """A request that is ready to be sent."""

    method: str
    target: str
    """The path and query after `base_url`."""
    body: bytes | None = None


def hardware_id_of(host: Host) -> str:
    """Return the ID of the host's machine in the inventory: its hardware ID, or else `mac-` and its MAC."""
    return host.hardware_id or f"mac-{host.mac}"


def values_of(section: InfrastructureSection, host: Host, machine: Identity | None) -> Values:
    """Return the values of the placeholders for a host that runs on `machine`."""
    return {
        "hostname": host.hostname,
        "ip": str(host.ip or ""),
        "mac": str(host.mac),
        "hardware_id": hardware_id_of(host),
        "serial": next(iter(real_serials(machine.serials if machine else ())), ""),
        "server_type_id": type_id_of(section, host.server_type),
    }


def type_id_of(section: InfrastructureSection, server_type: str) -> str | int:
    """Return the inventory's ID of a server type, or an empty text if it is not mapped."""
    type_id = section.server_type_map.get(server_type, "")
    return int(type_id) if isinstance(type_id, Numeral) and section.create is not None else str(type_id)


def fill(request: InventoryRequest, values: Values) -> FilledRequest:
    """Put the values into a request. A PATCH leaves out keys with an empty value, so that it erases nothing.

    Raises `RegistrationFailed` if a value of the path or the query is empty, or could lead to another path.
    """
    require(request.path, values)
    target = _target(request.path, values)
    if has_dot_segment(target):
        raise RegistrationFailed(
            f"{target[:200]} could lead to another path, and is not sent", permanent=True
        )
    return FilledRequest(request.method, target, _body(request, values))


def require(template: object, values: Values) -> None:
    """Raise `RegistrationFailed` if a placeholder in the template has an empty or unprintable value."""
    for name in sorted(placeholders_in(template)):
        text = str(values[name])
        if not text.strip() or not text.isprintable():
            raise RegistrationFailed(
                f"the request is not sent, because the host has no value for {{{name}}}. Use another "
                "placeholder in the section infrastructure, such as {hostname}, and restart provd",
                permanent=True,
            )


def fill_json(template: object, values: Values, *, omit_empty: bool = False) -> object:
    """Return the JSON value with each placeholder replaced by its value."""
    match template:
        case Mapping():
            return {
                key: fill_json(item, values, omit_empty=omit_empty)
                for key, item in template.items()
                if not (omit_empty and item != "" and fill_json(item, values) == "")
            }
        case list():
            return [fill_json(item, values, omit_empty=omit_empty) for item in template]
        case str() if placeholder := PLACEHOLDER.fullmatch(template):
            return values[placeholder[1]]
    return template


def update_of(section: InfrastructureSection) -> Update | None:
    """Return the request `update`, by default with the body of `create`."""
    if section.update is None or section.update.body is not None or section.create is None:
        return section.update
    return evolve(section.update, body=section.create.body)


def preview(section: InfrastructureSection, values: Values) -> dict[str, str]:
    """Return each request as a line for people, by its key. A placeholder without a value stays as it is."""
    shown = {name: f"{{{name}}}" for name in PLACEHOLDERS} | dict(values)
    requests = dict(section.requests) or {"create": OWN_CREATE}
    if update := update_of(section):
        requests["update"] = update
    lines = {}
    for key, request in requests.items():
        target = _target(request.path, {name: value for name, value in values.items() if value != ""})
        body = (_body(request, shown) or b"").decode()
        lines[key] = f"{request.method} {section.base_url}{target} {body}".strip()
    return lines


def _target(path: str, values: Values) -> str:
    """Percent-encode the values into a path and its query. Other placeholders stay."""

    def encoded(placeholder: re.Match[str]) -> str:
        if placeholder[1] not in values:
            return placeholder[0]
        return quote(str(values[placeholder[1]]), safe="", errors="replace")

    return PLACEHOLDER.sub(encoded, path)


def _body(request: InventoryRequest, values: Values) -> bytes | None:
    if request.body is None:
        return None
    return json.dumps(fill_json(request.body, values, omit_empty=request.method == "PATCH")).encode("ascii")
