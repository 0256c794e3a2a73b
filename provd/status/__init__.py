"""What only all packages together know: the alerts, and what each host needs.

The rules for one subject are in its own package, such as `updates/alerts.py`. Routes and views are in `web`.
"""
