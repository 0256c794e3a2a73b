"""Carries the files of a member over to its new system.

`save` reads a system into `Settings`. A `Plan` decides what comes back. `forecast` describes the plan before
the rebuild, `actions` carry it out, and `compare` verifies the result.
"""
