"""Gives a manually installed system the address, NIC names, host name, clock and SSH keys of the node.

The steps that call these functions are in `manual_install/adapt_steps.py`. Restoring a configuration backup
is in `host_os/restore`.
"""
