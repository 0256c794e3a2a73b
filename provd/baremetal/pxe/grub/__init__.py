"""The GRUB scripts for machines that PXE-boot through shim, as Secure Boot requires.

shim and GRUB themselves are extracted from an ISO in `baremetal/images/signed_loaders.py`. The scripts for
iPXE are in `baremetal/pxe/ipxe`.
"""
