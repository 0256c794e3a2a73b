"""The software in the lab's VMs: an installer ISO like that of Proxmox VE, and the system it installs.

Real firmware boots it with a real kernel. Its root file system is a part of this computer's, shared read-only
below an overlay. So it has this computer's Python, curl and sshd, and this checkout, but no home directories
and no secrets.

`iso` builds the ISO, `shared_files` selects the shared files, and `qemu` has the options to start the
machine: these run on this computer. `installer` and `installed` run in the machine, started by the scripts in
`scripts/`.
"""
