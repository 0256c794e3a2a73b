"""The dashboard and the REST API: routes, JSON views and page templates, in one subpackage per subject.

The work that a request starts is done in the packages below this one, such as `provd.provisioning` and
`provd.recovery`. The browser's scripts and styles are in `static/`, and the command line is in `provd.cli`.
"""
