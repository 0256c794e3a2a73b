"""The commands for physical machines: discovery, installer images and tools, and power control.

The commands that install a host are in `provd/cli/provisioning`, and the logic is in `provd/baremetal`.
"""
