"""Power control: the drivers that switch a machine on or off, reset it, or select its PXE boot.

The settings of the drivers are in `domain/baremetal/power.py`. The order of attempts to start a machine for a
rebuild is in `baremetal/pxe/start_machine.py`.
"""
