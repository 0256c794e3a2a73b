"""Finds what stops with a node besides its guests: the network, provd itself, and alert delivery.

The forecast for the guests and their volumes is in `provd/recovery/forecast`.
"""
