"""The rebuild of a host: its request, its options, and the order of its steps.

The checks before it are in `provisioning/preflight`, the engine that runs the steps is in `operations`, and
the replacement of a dead node is in `recovery/replace`.
"""
