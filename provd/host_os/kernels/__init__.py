"""Lists the installed kernels of a node, explains its kernel pin, and removes old kernels.

Whether a kernel can boot is checked in `provd.host_os.next_boot`. Kernel trials are in `provd.updates`.
"""
