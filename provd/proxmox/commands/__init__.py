"""Commands that change the cluster: joining and leaving it, migrating guests, and editing HA rules.

The steps that decide when to run them are in `provd.cluster`. Commands that only read are in
`provd.proxmox.read`.
"""
