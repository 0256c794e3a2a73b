"""What the owner enters in the installer of Proxmox VE, and which disks to leave alone."""
