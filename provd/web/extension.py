"""Lets the program that starts provd add to its dashboard, as `deploy/try` does. This is no stable interface.

The module that `PROVD_EXTENSION` names has a function `install(app)`. It can add routes below `/extension/`,
which need a sign-in like the API, and set `g.banner` to markup that pages show above their header.
"""

from collections.abc import Mapping
from importlib import import_module

from quart import Quart

from provd.domain.errors import ConfigError

VARIABLE = "PROVD_EXTENSION"


def install(app: Quart, environ: Mapping[str, str]) -> None:
    """Import the module that `PROVD_EXTENSION` names, if it is set, and call its `install(app)`.

    Raises `ConfigError` if the module or the function cannot be loaded.
    """
    if not (name := environ.get(VARIABLE)):
        return
    try:
        extend = import_module(name).install
    except (ImportError, AttributeError, TypeError) as exc:
        raise ConfigError(f"cannot load {name}: {exc}. Correct or unset {VARIABLE}") from exc
    extend(app)
