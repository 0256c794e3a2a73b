"""Reads and checks whether a node would come back from its next boot, and could return to its old kernel.

It changes nothing. The reboot and the trial of a new kernel are in `provd.updates`.
"""
