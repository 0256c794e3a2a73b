"""Builds the configuration from provisioning.yaml, the stored settings and provd's proposals.

The first of them that has a key wins. The result passes the same validation as a file.
"""

from collections.abc import Mapping
from functools import cached_property, reduce
from io import BytesIO
from pathlib import Path

from attrs import evolve, frozen

from provd.admin.settings import keys
from provd.admin.settings.keys import Values, path_of
from provd.admin.settings.own_address import proposed_address, url_at
from provd.admin.settings.sealing import open_settings
from provd.config.examples import without_examples
from provd.config.provisioning import DEFAULT_CONFIG, Config, resolve
from provd.config.server_types import ServerType, ServerTypes, parse_server_types
from provd.config.yaml_file import PARSER, Document
from provd.config.yaml_types import typed
from provd.domain.errors import ConfigError
from provd.domain.text import input_parser
from provd.domain.text.input_parser import EMPTY, InputErrors
from provd.store.admin import settings
from provd.system.small_files import is_missing


@frozen
class Layers:
    """Combines provisioning.yaml with stored settings and proposed values into a `Config`."""

    document: Document
    """provisioning.yaml as it was at the start. It is empty if there is no such file."""
    environ: Mapping[str, str]

    def __attrs_post_init__(self) -> None:
        self.document.nest_keys(Config)

    @cached_property
    def _without_examples(self) -> tuple[dict[str, object], list[str]]:
        """The values of the file without those copied from the example, and the keys that were removed."""
        return without_examples(self.document.values)

    @property
    def ignored(self) -> list[str]:
        """The keys that have the values of the example, and count as not set."""
        return self._without_examples[1]

    def line_of(self, key: str) -> int | None:
        """Return the file's line that sets this key or one of its group, or None if stored settings apply."""
        lines = (self._line(path_of(grouped)) for grouped in keys.group_of(key))
        return next((line for line in lines if line is not None), None)

    def _line(self, path: tuple[str, ...]) -> int | None:
        """Return the file's line that sets this path, or None if it is missing, empty or the example's."""
        value: object = self._without_examples[0]
        for name in path:
            if isinstance(value, dict):  # `pxe: off` decides the whole section.
                value = value.get(name)
        return None if value in EMPTY else self.document.line(path)

    def file_values(self) -> dict[str, object]:
        """Return the values that the file sets for the keys in `KEYS`, as they would be stored."""
        values = typed(self._without_examples[0], Config)
        by_key = {key: reduce(_inner, path_of(key), values) for key in keys.KEYS}
        return {key: value for key, value in by_key.items() if value not in EMPTY}

    def is_set(self, key: str, stored: Values) -> bool:
        """Whether the file or the stored settings set this key or another of its group."""
        return self.line_of(key) is not None or any(grouped in stored for grouped in keys.group_of(key))

    def config(self, stored: Values) -> Config:
        """Build the configuration from the file and the stored settings. Raises `InputErrors`.

        PXE boot stays off until it is set, and a missing public URL is derived from this machine's address.
        """
        confirmed = self.is_set("pxe.enabled", stored)
        values = {**stored} if confirmed else {**stored, "pxe.enabled": False}
        if not self.is_set(keys.PUBLIC_URL, stored):
            draft = self._parse({**values, keys.PUBLIC_URL: "http://localhost"})
            values[keys.PUBLIC_URL] = url_at(draft, proposed_address(draft))
        config = resolve(self._parse(values), self.document, self.environ)
        return evolve(config, stored=stored, network_confirmed=confirmed)

    def _parse(self, values: Values) -> Config:
        """Merge `values` into those of the file, which win, and parse the result.

        Server types are left out.
        """
        merged = dict(self._without_examples[0])
        for key, value in values.items():
            section, *inner = path_of(key)
            if section != keys.SERVER_TYPES and self.line_of(key) is None:
                present = merged.get(section)
                others = present if isinstance(present, dict) else {}
                merged[section] = {**others, inner[0]: value} if inner else value
        return input_parser.parse(Config, typed(merged, Config), PARSER)

    def usable(self, stored: Values) -> tuple[Values, dict[str, str]]:
        """Return the stored values that are valid, and for each other key why it is not.

        An older provd may have accepted them, and they must not keep this one from starting.
        """
        values = dict(stored)
        invalid = dict[str, str]()
        while errors := self._invalid(values):
            invalid |= errors
            values = {key: value for key, value in values.items() if key not in errors}
        return values, invalid

    def _invalid(self, stored: Values) -> dict[str, str]:
        """Return the stored keys that fail validation, each with the reason.

        A problem counts for all keys of its group. Keys that the file sets are left out.
        """
        try:
            stored_types(stored)
            self.config(stored)
        except InputErrors as exc:
            return {
                key: reason
                for path, reason in exc.found
                for key in stored
                for own in map(path_of, keys.group_of(key))
                if path[: len(own)] == own and self.line_of(key) is None
            }
        return {}

    def checked_config(self, stored: Values) -> Config:
        """Build the configuration from the file and the stored settings.

        Raises `ConfigError` with a line for every problem.
        """
        try:
            config = self.config(stored)
        except InputErrors as exc:
            raise ConfigError(self.document.explain(exc.found, Config)) from exc
        if self.document.problems:
            raise ConfigError(self.document.explain())
        return config


def _inner(value: object, name: str) -> object:
    """Return the entry `name` of a dictionary, or None if it is missing or `value` is no dictionary."""
    return value.get(name) if isinstance(value, dict) else None


def no_file() -> Document:
    """Return an empty document that stands for a missing provisioning.yaml."""
    return Document(DEFAULT_CONFIG, BytesIO(b"{}"))


def layers_of(config: Config, environ: Mapping[str, str]) -> Layers:
    """Return the `Layers` for the file that `config` was loaded from, or an empty file if it has none."""
    return Layers(config.document or no_file(), environ)


def load_file(file: Path | None, environ: Mapping[str, str]) -> Config:
    """Load the configuration without the stored settings.

    If `file` is None, use the default file if it exists.
    """
    document = no_file() if file is None and is_missing(DEFAULT_CONFIG) else Document(file or DEFAULT_CONFIG)
    return Layers(document, environ).checked_config({})


def load_settings(file: Path | None, environ: Mapping[str, str]) -> Config:
    """Load the configuration with the stored settings, but without their secrets. Raises `ConfigError`."""
    return with_stored(load_file(file, environ), environ)


def with_stored(
    config: Config, environ: Mapping[str, str], rows: list[settings.StoredSetting] | None = None
) -> Config:
    """Return `config` rebuilt with the valid stored settings, but without their secrets. Raises
    `ConfigError`.

    The settings are `rows`, or else those in the database.
    """
    layers = layers_of(config, environ)
    rows = settings.peek(config.paths.database) if rows is None else rows
    stored, _ = layers.usable(open_settings(rows, None))
    return layers.checked_config(stored) if stored or config.stored else config


def stored_types(stored: Values) -> Mapping[str, ServerType]:
    """Parse the server types among the stored settings, by name. Raises `InputErrors`."""
    return parse_server_types(keys.named(stored, keys.SERVER_TYPES))


def open_server_types(config: Config) -> ServerTypes:
    """Load the server types of the file and the stored ones.

    The file must exist if provisioning.yaml names it.
    """
    is_named = layers_of(config, {}).line_of("paths.server_types") is not None
    server_types = ServerTypes(config.paths.server_types, optional=not is_named)
    server_types.use_stored(stored_types(config.stored))
    return server_types
