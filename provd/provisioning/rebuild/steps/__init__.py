"""The steps of a rebuild, by subject. Each has its action, its undo and its sentences in one place.

Their order is in `rebuild/sequence.py`. The steps of the PXE boot are in `baremetal/boot_steps.py`, and
those that drain a node and take it out of its cluster are in `cluster`.
"""
