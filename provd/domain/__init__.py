"""Models and rules without I/O, which every other layer may import.

Nothing here uses the database, the network or another layer. SQL is in `provd/store`, the Proxmox VE client
in `provd/proxmox`, and access to the local system in `provd/system`.
"""
