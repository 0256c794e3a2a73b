"""The iPXE builds, the iPXE scripts, and the table of boot files that machines may download.

The TFTP server that sends them is in `baremetal/pxe/tftp`, and the HTTP routes are in `web/baremetal`.
"""
