"""The Proxmox VE cluster: its status, and how hosts join and leave it without costing it its quorum."""
