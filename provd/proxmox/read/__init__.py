"""Reads the state of the cluster, its nodes and its guests, via the API or SSH, and parses the replies.

Commands that change the cluster are in `provd.proxmox.commands`. The models are in `provd.domain`, and the
code that acts on what was read is in `provd.cluster`, `provd.monitoring` and `provd.recovery`.
"""
