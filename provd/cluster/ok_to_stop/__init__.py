"""Decides whether the cluster can do without a node: for a restart, a maintenance, a rebuild or a removal.

`conditions.py` lists the conditions, and `gate.py` applies them to a running operation.
"""
