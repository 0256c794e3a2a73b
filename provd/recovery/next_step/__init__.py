"""The next step from a dead node to all its guests at home, for `provd host recover` and the node's page.

`provd/status/recovery.py` collects the facts. Each step is an operation with its own checks.
"""
