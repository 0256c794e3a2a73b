"""Virtual machines with real firmware on a separate LAN, together with provd.

`lan` creates the network, `daemon` runs provd, and `qemu_machine` a machine. `vm_lab` combines them with a
simulated cluster and the software of deploy/lab/vm_guest. `iso` combines them with a Proxmox ISO instead.
"""
