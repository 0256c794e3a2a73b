"""The tables about provd itself: access, settings, first steps and its own backups.

The code that writes and restores those backups is in `provd/admin`. Requests are authenticated in
`provd/web`.
"""
