"""Gives provd its own API token and SSH key in an existing cluster, and removes them again.

A new cluster on a freshly installed host is made in `cluster/create`. Using and rotating the credentials is
in `proxmox`.
"""
