"""The `provd` command."""

import gc
import linecache
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from provd.system.http.authorities import use_debian_authorities
lazy from provd.cli.commands import run
lazy from provd.cli.serve import serve


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line, by default that of `sys.argv`, and return the exit code."""
    words = list(sys.argv[1:] if arguments is None else arguments)
    use_debian_authorities()
    if words[:1] == ["serve"]:
        # The daemon does not need the modules of the other commands, which would take memory.
        with _loading_modules():
            run_daemon = serve
        return run_daemon(words[1:])
    return run(words)


@contextmanager
def _loading_modules() -> Iterator[None]:
    """Keep the garbage collector from scanning what is imported here, which lives as long as the process."""
    thresholds = gc.get_threshold()
    # Only young objects are collected meanwhile. Without that, 8 MiB of garbage would stay.
    gc.set_threshold(5_000, 1_000_000)
    try:
        yield
    finally:
        gc.set_threshold(*thresholds)
    linecache.clearcache()  # attrs keeps 3 MiB of generated source there, for debuggers.
    gc.freeze()
