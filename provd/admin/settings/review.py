"""Checks for what is missing in settings that are valid. The dashboard and `provd check-config` show them."""

from provd.admin.settings.keys import SERVER_TYPES
from provd.admin.settings.layers import layers_of
from provd.baremetal.installer.type_problems import type_problems
from provd.config import first_start
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes, ServerTypesFile
from provd.config.yaml_file import Document
from provd.domain.checks import Check, ok, warning
from provd.domain.errors import ConfigError
from provd.domain.text.input_parser import show_path


def unconfirmed_network() -> Check:
    """Return the check that says that the network for PXE boot is not confirmed yet."""
    return first_start.unconfirmed_network("Network")


def root_password(is_set: bool) -> Check:
    """Return the check that says whether a root password for new hosts is set."""
    if is_set:
        return ok("Root password", "New hosts get the password that was set.")
    return first_start.no_root_password("Root password")


def require_working_types(config: Config, server_types: ServerTypes) -> None:
    """Raise `ConfigError` with a line for each problem of a server type that cannot work."""
    lines = []
    for key, server_type in server_types.current.items():
        problems = [
            ((SERVER_TYPES, key, *path), reason)
            for path, reason in type_problems(config, server_type, server_types.scripts)
        ]
        if problems and key in server_types.from_file:
            document = Document(server_types.path)
            document.nest_keys(ServerTypesFile)
            lines.append(document.explain(problems))
        else:
            lines += [f"stored settings: {show_path(path)}: {reason}" for path, reason in problems]
    if lines:
        raise ConfigError("\n".join(lines))


def example_values(config: Config, server_types: ServerTypes) -> Check:
    """Return a warning that lists the values in the YAML files that are ignored as the example's, or OK."""
    by_file = {config.source: layers_of(config, {}).ignored, server_types.path: server_types.ignored}
    if ignored := [f"{', '.join(keys)} in {file}" for file, keys in by_file.items() if keys]:
        return warning(
            "Example values",
            f"provd ignores these values, because they are those of the example: {'; '.join(ignored)}.",
            advice="Remove them from the file, or replace them with your own.",
        )
    return ok("Example values", "The files have none.")
