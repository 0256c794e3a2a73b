"""The settings that administrators change in provd and that it stores. A value in a YAML file overrides them.

The schema and the parsing of the YAML files are in `provd.config`, and the SQL is in `provd.store.admin`.
"""
