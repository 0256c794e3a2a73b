"""The client of the owner's inventory service: builds its requests, sends them, and reads the replies.

`provd.provisioning.hosts` decides which request a host needs, and when.
"""
