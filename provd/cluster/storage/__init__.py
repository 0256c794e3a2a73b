"""The one rule for data: `locate` says where a volume is, and `survives` whether it outlasts a loss.

The gate, the rescue, the replacement and the forecast all use it. It reads nothing itself:
`cluster/ok_to_stop` and `cluster/dead_node` pass what a running node has reported, or what its configuration
backup says.
"""
