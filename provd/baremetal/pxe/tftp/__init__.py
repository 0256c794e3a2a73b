"""A read-only TFTP server that sends boot loaders to firmware.

It knows nothing about hosts or iPXE. The files that it serves are listed in
`baremetal/pxe/ipxe/boot_files.py`.
"""
