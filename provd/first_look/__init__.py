"""The first look: the recovery forecast over the owner's own `ssh`, without an installed provd.

It builds the daemon's parts on a temporary database, and gives them another way to the nodes. The rules of
the forecast are in `provd.recovery.forecast`, and none belongs here.
"""
