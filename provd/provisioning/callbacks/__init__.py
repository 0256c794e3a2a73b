"""Handles the requests of machines: boot scripts, answer files, and reports of installers and live systems.

The HTTP routes are in `web/baremetal`. The formats of scripts, answer files and reports are in
`provd/baremetal`.
"""
