"""Commands that take a host and a word such as `on` in either order."""

from collections.abc import Sequence

import click


class WordOrHost(click.Choice[str]):
    """Shows and completes the words, but accepts the host in their place."""

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> str:
        return value


def word_and_host(words: Sequence[str], word: str, host: str) -> tuple[str, str]:
    """The order of the usage line wins, so a host can be named `on`."""
    if word in words:
        return word, host
    if host in words:
        return host, word
    raise click.UsageError(f"Neither {word!r} nor {host!r} is one of {', '.join(words)}.")
