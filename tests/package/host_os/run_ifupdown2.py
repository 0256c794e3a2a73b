"""Runs the real ifupdown2 with the files of a directory: PACKAGE ROOT PROGRAM [ARGUMENT…]"""

import runpy
import sys
from pathlib import Path

PACKAGE = Path(sys.argv[1])
ROOT = Path(sys.argv[2])

sys.argv[:] = sys.argv[3:]
sys.path[:0] = [str(PACKAGE / "usr/share/ifupdown2"), str(PACKAGE / "usr/share/ifupdown2/addons")]

from ifupdown import config  # type: ignore[import-not-found]  # noqa: E402

config.__version__ = "3"
config.IFUPDOWN2_CONF_PATH = str(ROOT / "etc/network/ifupdown2.conf")
config.ADDONS_CONF_PATH = str(PACKAGE / "etc/network/ifupdown2/addons.conf")

import vrf  # type: ignore[import-not-found]  # noqa: E402
from ifupdown import main, statemanager  # type: ignore[import-not-found]  # noqa: E402

vrf.vrf.iproute2_vrf_filename = str(ROOT / "run/vrf_map.conf")
main.lockfile = str(ROOT / "run/ifupdown2.lock")
statemanager.stateManager.state_rundir = f"{ROOT}/run/"
sys.exit(runpy.run_path(str(PACKAGE / "usr/share/ifupdown2/__main__.py"), run_name="ifupdown2")["main"]())
