"""Adds new machines by PXE boot: inspects and installs them, and creates a cluster from them.

The installation itself is a rebuild (`provisioning/rebuild`). Adding a system that the owner has installed is
in `provisioning/manual_install`.
"""
