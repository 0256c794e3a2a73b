"""The API for health and alerts, notifications, the heartbeat, and the Prometheus metrics.

Watching the nodes and sending notifications is in `provd.monitoring`. The page that shows the alerts is in
`provd.web.overview`.
"""
