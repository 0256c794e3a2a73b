"""The steps from one schema to the next, as `NNNN_name.sql` or `NNNN_name.py`. Never edit a released one.

A step in Python has a function `migrate(db, first_schema)`. It uses no model or query of provd, because those
follow later schemas. What needs the sealing key or the images is converted by `admin/upgrade`.
"""
