"""Watches whether the nodes are online and their disks healthy, and turns problems into alerts.

Their delivery is in `provd.monitoring.notifications`, and the rules for the status of a node are in
`provd.domain.health`.
"""
