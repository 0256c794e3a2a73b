"""The commands for the records of hosts: list, register, edit, protect, export and apply.

Those that install or erase a host are in `provd/cli/provisioning`.
"""
