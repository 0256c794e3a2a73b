"""Requests to the Proxmox VE API of one node: logins, retries, responses and the web shell.

The choice of a node is in `provd.proxmox.connection`, and the readers of most API paths are in
`provd.proxmox.read`.
"""
