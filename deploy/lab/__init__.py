"""Simulated machines and a simulated Proxmox VE cluster, for the tests and for `deploy/try`.

`cluster/` is Proxmox VE, and `machine/` the hardware with its installer. `homelab.py` puts them together, and
`demo/` adds the tour. `vm_lab/` and `vm_guest/` run the same installer in virtual machines with real
firmware.
"""
