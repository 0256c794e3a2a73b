"""The API and the page for a host's configuration backups and archives, and for the files in them.

Taking, reading and restoring them is in `provd.host_os`. The page of a host is in `provd.web.hosts`.
"""
