"""The milestones of an installation, their deadlines, and the explanation of a failure.

The tracking of a machine's PXE boot is in `baremetal/pxe`, and the usual times and delays of operations are
in `provisioning/progress`.
"""
