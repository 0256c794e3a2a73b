"""Installs the Debian packages whose programs provd runs itself, without removing any other."""

import re
import sys

from provd.setup.machine import bundled, run


def install_packages() -> list[str]:
    """Install the missing packages. Returns those that are still missing, after showing apt's errors."""
    if not (wanted := _not_installed()):
        return []
    print(f"Installing with apt: {' '.join(wanted)}", flush=True)
    update = run("apt-get", "update", "-qq", check=False)
    options = ("-q", "-y", "--no-install-recommends", "--no-remove")
    ended = run("apt-get", "install", *options, *wanted, check=False, DEBIAN_FRONTEND="noninteractive")
    if ended.returncode:  # Only then, because the update always has errors on a node without a subscription.
        print(f"{update.stderr}apt-get failed:\n{ended.stdout}{ended.stderr}".rstrip(), file=sys.stderr)
    return _not_installed()


def _not_installed() -> list[str]:
    """Return the needed packages that dpkg has not installed."""
    query = ("dpkg-query", "--show", "--showformat", "${db:Status-Status}")
    needed = re.findall(r"^[^#\s]+", bundled("deploy/debian/packages"), re.MULTILINE)
    return [name for name in needed if run(*query, name, check=False).stdout.strip() != "installed"]
