"""`provd setup` for deploy/install.sh, which has checked the arguments: ACTION ROOT DEPENDENCIES."""

import sys
from pathlib import Path

from provd.setup import actions
from provd.setup.machine import SetupFailed, SetupTarget


def main(action: str, root: str, dependencies: str) -> None:
    """Install, roll back, remove or purge provd, as `action` says. A failure exits with its message.

    `root` is a directory that stands in for `/`, or empty. With `dependencies` set to `yes`, an installation
    also adds Debian packages, the man page and the completion.
    """
    machine = SetupTarget(Path(root) if root else None)
    try:
        if action == "install":
            actions.install(machine, dependencies=dependencies == "yes")
        elif action == "rollback":
            actions.roll_back(machine)
        else:
            actions.remove(machine, purge=action == "purge")
    except (SetupFailed, OSError) as exc:
        sys.exit(f"install.sh: {exc}")


if __name__ == "__main__":
    main(*sys.argv[1:])
