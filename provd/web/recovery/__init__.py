"""The API and the pages for a dead node: forecast, recovery sheet, rescue, replacement, failback and move.

The plans and the operations are in `provd.recovery`. Backups of provd itself are in `provd.web.admin`.
"""
