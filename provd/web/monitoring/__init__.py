"""The API for health and alerts, notifications, the heartbeat, and the Prometheus metrics.

Watching the nodes and sending notifications is in `provd.monitoring`. `provd.status` collects the alerts,
and `provd.web.overview` shows them.
"""
