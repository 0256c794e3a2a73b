"""provd, the control plane of a Proxmox homelab cluster.

The modules here only put the daemon together: `wiring` builds its `parts`, `daemon` runs them, and
`operation_registry` lists the kinds of operations. Everything else is in the packages, whose imports only run
downwards: `cli`, `setup`, `web`, `status`, `recovery`, `updates`, `provisioning`, `admin`, `monitoring`,
`cluster`, `host_os`, `baremetal`, `operations`, `proxmox`, `store`, `config`, `system`, `domain`.
"""

__version__ = "0.12.0"
