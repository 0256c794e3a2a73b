"""The tables about guests: those last seen, their final backups, and the orders and progress for each.

The code that acts on guests is in `provd/cluster`. Rescued guests are in `provd/store/recovery`.
"""
