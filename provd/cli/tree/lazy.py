"""The commands of a group, each imported when it is first used."""

from collections.abc import Callable, Iterable, Iterator, MutableMapping

import click


class LazyCommands(MutableMapping[str, click.Command]):
    """A mapping of commands by name that calls `load` at the first lookup of each, and keeps the result."""

    def __init__(self, names: Iterable[str], load: Callable[[str], click.Command]) -> None:
        self._commands: dict[str, click.Command | None] = dict.fromkeys(names)
        self._load = load

    def __getitem__(self, name: str) -> click.Command:
        command = self._commands[name] = self._commands[name] or self._load(name)
        return command

    def __setitem__(self, name: str, command: click.Command) -> None:
        self._commands[name] = command

    def __delitem__(self, name: str) -> None:
        del self._commands[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._commands)

    def __len__(self) -> int:
        return len(self._commands)
