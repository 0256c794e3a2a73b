"""The commands that inspect, install, rebuild, erase and remove hosts, and the test installation.

Those for a dead node are in `provd/cli/recovery`, and the operations in `provd/provisioning`.
"""
