"""Replaces a dead node: locks its old system out, installs a new one and restores its configuration.

The installation steps are shared with `provd/provisioning/rebuild`. Starting the guests on other nodes is in
`provd/recovery/rescue`.
"""
