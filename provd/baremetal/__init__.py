"""What provd needs to start a physical machine: PXE boot, images, the installer's files and power control.

The operations that use them are in `provisioning`, the HTTP routes in `web/baremetal`, and the models and
rules in `domain/baremetal`. The system on an installed node is in `host_os`.
"""
