"""Keeps a node in its cluster while it boots the installer, and brings its old system back if that fails.

The point of no return is the answer file, or an earlier order to erase a disk. In the order of a rebuild:

    record.py      notes what must be unchanged for a return
    disable.py     disables the old system, and reboots it
    watch.py       notices if the old system comes up instead of the installer
    votes.py       keeps the quorum of the other node of two
    last_check.py  decides at the point of no return
    enable.py      enables the old system again

The removal after that point is in `cluster/leave`. `recovery/repair/old_systems.py` waits for the old system
after a failure.
"""
