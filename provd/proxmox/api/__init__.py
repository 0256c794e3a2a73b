"""Requests to the Proxmox VE API of one cluster member."""
