"""Moves, restores and starts the guests of a dead or rebuilt node, and lists those that still need action.

Finding out how a guest can be recovered is in `cluster/dead_node`. Migrating the guests of a running node is
in `cluster/drain`, and the plan of a rescue is in `recovery/rescue`.
"""
