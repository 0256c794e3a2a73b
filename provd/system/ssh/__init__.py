"""The SSH client. Logins to the nodes of a cluster are in `provd/proxmox/ssh`."""
