"""Sends messages to people, through apprise, and to programs, as webhooks. It also calls the heartbeat
service.

When an alert begins or ends is decided in `provd.monitoring.health`. The settings of the targets are in
`provd.config.notify`.
"""
