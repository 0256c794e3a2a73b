"""Gives the next kernel its drivers, and keeps a new system from losing its NICs at the next boot.

The checks before a reboot are in `provd.host_os.next_boot`. Listing and removing kernels is in
`provd.host_os.kernels`.
"""
