"""The commands of Proxmox VE, Ceph and ZFS. `programs.py` in the folder above maps their names."""
