"""Access to provd's own machine and to the network: files, clocks, threads, logging, keys, SSH and HTTP.

The client of Proxmox VE is in `provd/proxmox`, and the system on a node is handled in `provd/host_os`.
"""
