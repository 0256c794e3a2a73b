"""The inspection, an operation that boots a machine into the live system to read its hardware and disks.

It is started in `provisioning/add`, and its report is handled in `provisioning/callbacks`.
"""
