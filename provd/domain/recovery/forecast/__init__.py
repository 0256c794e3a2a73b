"""What would happen if a node died: the stored result, and the gaps that follow from it.

The code that reads the cluster and computes a forecast is in `provd/recovery/forecast`.
"""
