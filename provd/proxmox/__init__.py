"""The Proxmox VE client: credentials, connections to the nodes through the API and SSH, readers and commands.

It does not decide when the cluster changes. Joins, drains and removals are in `provd.cluster`, the models and
rules in `provd.domain`, and the SQL in `provd.store`.
"""
