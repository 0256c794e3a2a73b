"""Finds and records the infrastructure guests: those that serve the nodes, for example as router, DNS server
or storage.

What operations do about these guests is in `provd.cluster.infrastructure_guests`.
"""
