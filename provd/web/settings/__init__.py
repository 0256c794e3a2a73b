"""The settings page, the API that changes settings, and the JSON views that both show.

Validating, storing and applying the settings is in `provd.admin.settings`, and the YAML files are read in
`provd.config`.
"""
