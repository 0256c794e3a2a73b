"""Alerts about server types that cannot work."""

from collections.abc import Iterator

from provd.baremetal.installer.type_problems import problems_in_words, where_to_correct
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.monitoring.health.alerts import Action, Alert


def of_server_types(config: Config, server_types: ServerTypes) -> Iterator[Alert]:
    """Yield an alert for each server type that could not install a blank machine."""
    for key in server_types.current:
        if message := problems_in_words(config, server_types, key):
            action = Action(
                label="Check the server types",
                href="/settings#server-types",
                command="provd check-config",
                advice=where_to_correct(server_types, key),
            )
            yield Alert(name="server_type", subject=key, message=message, action=action, can_accept=True)
