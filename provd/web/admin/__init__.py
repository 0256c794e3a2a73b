"""The pages and API about provd itself: access, status, readiness, doctor, manual and backups of provd.

The doctor's checks, the manual's text processing and the backups themselves are in `provd.admin`.
Authentication is in `provd.web.http`, and the settings page in `provd.web.settings`.
"""
