"""The fault report: one text file without secrets, which people read and then send.

This package collects, redacts and formats it, with or without the daemon. The doctor's checks are in
`provd.admin.doctor`, and the command `provd report` is in `provd.cli`.
"""

FILE_NAME = "provd-report-{:%Y%m%dT%H%M%SZ}.txt"
"""The name of the report's file, to be formatted with the time in UTC."""
