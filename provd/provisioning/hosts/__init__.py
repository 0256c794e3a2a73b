"""Manages the records of hosts: registering, editing and importing them, their hardware, and the inventory.

Nothing here changes a machine. Installing one is in `provisioning/add` and `provisioning/rebuild`, and the
SQL is in `store/hosts.py`.
"""
