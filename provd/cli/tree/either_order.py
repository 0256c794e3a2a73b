"""Commands that take a host and a word such as `on` in either order."""

from collections.abc import Sequence

import click


class WordOrHost(click.Choice[str]):
    """An argument type that shows and completes fixed words, but accepts a host in their place."""

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """Return the value unchecked, because it may be the host. `word_and_host` validates it."""
        return value


def word_and_host(words: Sequence[str], word: str, host: str) -> tuple[str, str]:
    """Return two arguments in the order word, host, whichever way they were given.

    The order of the usage line wins, so a host can be named `on`. Raises `UsageError` if neither is a word.
    """
    if word in words:
        return word, host
    if host in words:
        return host, word
    raise click.UsageError(f"Neither {word!r} nor {host!r} is one of {', '.join(words)}.")
