"""The `provd` command: its arguments, its questions and its output. Most commands call the REST API.

The endpoints are in `provd/web`, and the work itself is in packages such as `provd/provisioning`.
"""
