"""Decides whether the cluster can do without a node: for a reboot, a maintenance, a rebuild or a removal.

`conditions.py` lists the conditions, and `gate.py` applies them to a running operation. Moving the node's
guests is in `cluster/drain`, and their final backups are in `cluster/final_backup`.
"""
