"""What several kinds of operations do to a Proxmox VE cluster, and the checks of its health.

This includes connecting or creating a cluster, joining and removing nodes without a loss of quorum, and
moving or restoring guests. The operations that use these steps are in `provisioning`, `updates` and
`recovery`. The API and SSH clients are in `proxmox`, and the system on a node is in `host_os`.
"""
