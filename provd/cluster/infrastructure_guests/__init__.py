"""Waits for infrastructure guests (router, DNS server, file server) that were down with their node.

Finding out which guests these are is in `monitoring/infrastructure_guests`. The steps that start them are in
`provisioning/rebuild`.
"""
