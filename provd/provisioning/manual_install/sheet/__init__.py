"""The installer sheet: what the owner enters in the Proxmox VE installer, and which disks to leave alone.

The checks of the installed system are in `manual_install/checks.py`. The sheet is shown by `provd/web` and
`provd/cli`.
"""
