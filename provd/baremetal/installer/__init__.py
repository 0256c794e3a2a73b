"""What provd sends to the Proxmox installer and reads from it: answer file, first-boot script, reports, log.

The ISO is in `baremetal/images`. The code that handles the installer's requests is in
`provisioning/callbacks`.
"""
