"""The checks of `provd doctor`: whether provd has what it needs, above all for PXE boot. They change nothing.

The PXE servers are in `provd.baremetal.pxe`, and the health of the nodes is in `provd.monitoring.health`.
"""
