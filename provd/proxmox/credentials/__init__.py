"""Credentials for the cluster: root password, API token and SSH key."""
