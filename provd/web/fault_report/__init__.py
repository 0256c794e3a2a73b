"""The fault report: one text file without secrets, which people read and then send."""

FILE_NAME = "provd-report-{:%Y%m%dT%H%M%SZ}.txt"
"""Takes the time in UTC."""
