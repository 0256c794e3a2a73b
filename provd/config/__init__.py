"""Reads and validates the configuration files, provisioning.yaml and server-types.yaml.

The settings that provd stores, and how they combine with the files, are in `provd/admin/settings`.
"""
