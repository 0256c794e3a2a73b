"""Manual installation: reads, checks and takes over a Proxmox VE system that the owner has installed.

Installation by PXE boot is in `provisioning/rebuild`. Replacing a dead node with such a system is started in
`recovery/replace`.
"""
