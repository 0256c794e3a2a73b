"""Kernel arguments that save time in software emulation. Only the lab's own machines get them.

The kernel's tests of itself take a quarter of its start time. The last three arguments halve the time that a
program needs to start.
"""

FAST_EMULATION = ["cryptomgr.notests", "rodata=off", "mitigations=off", "init_on_alloc=0", "norandmaps"]
