"""The library of installer ISOs and bootable tools, and the files that machines download from it.

The HTTP routes that serve these files are in `web/baremetal`, the SQL in `store/images.py`, and the boot
loaders in `baremetal/pxe`.
"""
