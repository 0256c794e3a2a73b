"""One machine with Proxmox VE: its files, certificates, keys, network, logins and tasks."""
