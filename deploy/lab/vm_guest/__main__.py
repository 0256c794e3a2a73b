"""Runs `installer` or `installed` in a lab machine, where Python is 25 times slower without KVM."""

import gc
import os
import sys
from importlib import import_module

UNUSED_PACKAGES = ("anyio", "click", "h2")
"""httpx imports them if they are installed, for asyncio, its command line and HTTP/2."""

if __name__ == "__main__":
    sys.modules.update(dict.fromkeys(UNUSED_PACKAGES))  # type: ignore[arg-type]  # None blocks an import
    gc.set_threshold(200_000)
    stage, *arguments = sys.argv[1:]
    # Python need not clean up, because the machine stops.
    os._exit(import_module(f"deploy.lab.vm_guest.{stage}").main(*arguments))
