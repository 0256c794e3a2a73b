"""Writes the recovery sheet: a printable runbook for a failure that takes the dashboard down too.

The forecast on which it is based is in `provd/recovery/forecast`. Its page is in `provd/web/recovery`.
"""
