"""The API and the page for operations: their steps, progress, log, result and unfinished steps.

The engine that runs them is in `provd.operations`. The routes that start one are with their subject, such as
`provd.web.hosts` or `provd.web.updates`.
"""
