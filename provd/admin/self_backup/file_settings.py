"""Converts what the YAML files set to stored settings.

A recovered provd needs them, and cannot write to /etc.
"""

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, cast

from provd.admin.settings import keys, rules
from provd.admin.settings.layers import Layers
from provd.config.notify import NotifyTarget
from provd.config.provisioning import Config, read_credential
from provd.config.server_types import ServerTypes, ServerTypesFile, parse_server_types
from provd.config.yaml_file import PARSER, Document
from provd.domain.errors import ConfigError
from provd.domain.text import input_parser
from provd.domain.text.input_parser import InputErrors
from provd.monitoring.notifications.notifier import Notifier

Json = dict[str, Any]


def file_settings(
    layers: Layers, config: Config, types: ServerTypes, notifier: Notifier, credentials: Path | None
) -> tuple[Json, list[str]]:
    """Return what the YAML files set as stored settings by key, with their secrets, and descriptions of what
    only a file can set.
    """
    values = layers.file_values()
    file_only: list[str] = []
    for name, target in config.notify.items():
        key = f"{keys.NOTIFY}.{name}"
        if layers.line_of(key) is None:
            continue
        value: Json = {"events": [str(topic) for topic in target.events]}
        if target.webhook is None:
            value["url"] = notifier.targets[name].url.reveal()
        elif secret := target.secret or read_credential(target.secret_file, f"notify-{name}", credentials):
            value |= {"webhook": target.webhook.reveal(), "secret": secret.reveal()}
        if any(rules.target_errors(name, input_parser.parse(NotifyTarget, value, PARSER))):
            file_only.append(f"the notification target {name}")
        else:
            values[key] = value
    try:
        for name, value, is_whole in _server_types(types, credentials):
            values[f"{keys.SERVER_TYPES}.{name}"] = value
            file_only += [] if is_whole else [f"the power drivers of the server type {name}"]
    except ConfigError, InputErrors:
        file_only.append(f"the server types, because {types.path.name} had an error")
    return values, file_only


def _server_types(types: ServerTypes, credentials: Path | None) -> Iterator[tuple[str, Json, bool]]:
    """Yield the file's server types as name, value with its passwords, and whether power drivers were kept.

    It loses them if they cannot be stored as a setting.
    """
    if not types.from_file:
        return
    written = cast("Mapping[str, Mapping[str, Json]]", Document(types.path).as_json(ServerTypesFile))
    for name, value in written[keys.SERVER_TYPES].items():
        try:
            for driver in value.get("power") or ():
                file = driver.pop("password_file", None)
                password = read_credential(file and Path(file), f"power-{name}", credentials)
                if password is not None:
                    driver.setdefault("password", password.reveal())
            is_whole = not any(rules.server_type_errors(parse_server_types({name: value})))
        except ConfigError, InputErrors:
            is_whole = False
        yield name, value if is_whole else {**value, "power": []}, is_whole
