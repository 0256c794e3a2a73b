"""Connects a newly installed node to the QDevice that its cluster already has.

provd does not set up a QDevice. The checks of its vote are in `cluster/health.py` and `cluster/ok_to_stop`.
"""
