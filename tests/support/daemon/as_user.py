"""`as_user.py UID ARGUMENT...` runs `provd ARGUMENT...` as another user.

That user often may not enter the home directory with this checkout. So Python opens the directories of its
modules before it changes the user, and imports through them.
"""

import os
import sys
import warnings

sys.path = [f"/proc/self/fd/{os.open(path, os.O_PATH)}" for path in sys.path if os.path.isdir(path)]

from provd.cli.commands import run  # noqa: E402

user = int(sys.argv[1])
os.setgroups([])
os.setgid(user)
os.setuid(user)
warnings.simplefilter("error")
sys.exit(run(sys.argv[2:]))
