"""The server type of a host that nobody has registered by hand."""

from provd.config.server_types import ServerTypes
from provd.domain.errors import Invalid

DEFAULT = "default"


def default_server_type(server_types: ServerTypes) -> str | None:
    """None: an operator has to choose."""
    keys = list(server_types.current)
    return DEFAULT if DEFAULT in keys else keys[0] if len(keys) == 1 else None


def choose_server_type(server_types: ServerTypes, wanted: str | None) -> str:
    """Raises `Invalid`."""
    key = wanted or default_server_type(server_types)
    if key is None or key not in server_types.current:
        known = ", ".join(sorted(server_types.current)) or "none"
        raise Invalid(f"choose one of these server types: {known}", "server_type")
    return key
