"""The routes for bare machines: PXE boot and installer callbacks, images, power, and adding a machine.

DHCP, TFTP, the image library and the power drivers are in `provd.baremetal`. The decisions about an
installer's requests are in `provd.provisioning.callbacks`, and the server for large image files is in
`provd.web.http`.
"""
