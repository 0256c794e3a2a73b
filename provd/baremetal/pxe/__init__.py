"""PXE boot: the proxy DHCP and TFTP servers, boot loaders and their scripts, and the progress of each boot.

The kernel, initrd and ISO that a boot loader downloads are in `baremetal/images`. The choice of the script
for a host is in `provisioning/callbacks/boot_scripts.py`.
"""
