"""Finds and records infrastructure guests, which serve the nodes, e.g. as router, DNS server or storage.

What operations do about these guests is in `provd.cluster.infrastructure_guests`.
"""
