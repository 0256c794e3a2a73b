"""`provd serve`: runs the daemon. Uses neither click nor the HTTP client of the other commands."""

import argparse
import os
import sys
from collections.abc import Sequence
from pathlib import Path

import trio

from provd import daemon
from provd.admin.settings.layers import load_settings
from provd.cli.admin.credential_files import check_credential_files
from provd.cli.offline import owner_of
from provd.config.provisioning import DEFAULT_CONFIG
from provd.domain.errors import ConfigError, ProvdError, Refused, StoreDamaged, flatten_errors
from provd.system import journal, systemd

EXIT_FAILED = 1
EXIT_CONFIG = 2
"""The configuration or the database needs a correction, so that systemd does not restart the daemon."""


def serve(arguments: Sequence[str]) -> int:
    """Parse the arguments of `provd serve`, run the daemon until it ends, and return the exit code.

    Errors are printed, and reported to systemd as the status of the service.
    """
    parser = argparse.ArgumentParser(prog="provd serve", description="Run the daemon.")
    parser.add_argument(
        "--config",
        type=Path,
        default=os.environ.get("PROVD_CONFIG") or None,
        metavar="FILE",
        help=f"default: {DEFAULT_CONFIG}, if it exists",
    )
    options = parser.parse_args(arguments)
    errors: Sequence[Exception] = ()
    try:
        config = load_settings(options.config, os.environ)
        if (owner := owner_of(config.paths.state_dir)) is not None:
            raise Refused(
                f"{config.paths.state_dir} belongs to {owner.pw_name}, who could not open files created by "
                f"root. Run: runuser -u {owner.pw_name} -- provd serve"
            )
        check_credential_files(config, os.environ)
        journal.set_up(sys.stderr, os.environ)
        _require_state_directory(config.paths.state_dir)
        trio.run(daemon.run, config, os.environ)
    except* (ProvdError, OSError) as group:
        errors = flatten_errors(group)
    for error in errors:
        print(f"provd: {error}", file=sys.stderr)
    if not errors:
        return 0
    systemd.notify(STATUS="; ".join(map(str, errors)))
    return (
        EXIT_CONFIG if any(isinstance(error, ConfigError | StoreDamaged) for error in errors) else EXIT_FAILED
    )


def _require_state_directory(directory: Path) -> None:
    """Raise `Refused` if this user can neither write to the state directory nor create it."""
    existing = next(path for path in (directory, *directory.absolute().parents) if os.path.exists(path))
    if (
        existing.is_dir()
        and not os.access(existing, os.W_OK | os.X_OK)
        and not os.statvfs(existing).f_flag & os.ST_RDONLY
    ):
        raise Refused(
            f"this user cannot write to {directory}. Set paths.state_dir in the configuration to a directory "
            "of yours, or install the service with `sudo provd setup`"
        )
