"""Sets up an installed host as its profile describes.

The model of a profile is in `provd.domain.provisioning`. Restoring the files of an old system is in
`provd.host_os.restore`.
"""
