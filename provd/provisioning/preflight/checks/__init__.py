"""The preflight checks, by subject. Each is a function of the `RebuildFacts`, and returns None if it does not
apply.

Nothing is queried here: `preflight/collect.py` collects the facts, and `preflight/run.py` lists all checks in
their order. Whether the cluster can do without a node is checked in `cluster/ok_to_stop`.
"""
