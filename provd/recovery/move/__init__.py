"""Prepares the move of a running node to a new disk or machine: saves it, empties it and shuts it down.

The installation on the new hardware is a replacement, which is in `provd/recovery/replace`.
"""
