"""The commands for the cluster as a whole: connect, create, rebuild, check, and show its status.

Its updates are in `provd/cli/updates`, and the commands for a dead node in `provd/cli/recovery`.
"""
