"""SSH to hosts and nodes: host keys, kept logins, quoting of commands, and the temporary key of an operation.

The SSH client itself is `provd.system.ssh`. provd's permanent key for the cluster is in
`provd.proxmox.credentials`.
"""
