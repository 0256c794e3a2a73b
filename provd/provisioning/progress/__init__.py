"""Interprets the progress of an installation: the steps passed, usual times, and causes of delays.

The deadlines that end an operation are in `baremetal/progress`. The current boot is tracked in
`baremetal/pxe/boot_progress.py`.
"""
