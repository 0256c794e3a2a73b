"""provd's credentials for the cluster: the root password, the API token and the SSH key.

Which of them apply is decided in `provd.proxmox.access`. The temporary key of an operation is in
`provd.proxmox.ssh`, and the steps that connect a cluster are in `provd.cluster.connect`.
"""
