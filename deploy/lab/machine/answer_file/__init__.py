"""The rules by which the installer reads an answer file, and chooses disks and network cards."""
