"""Observes a node to learn what an update has changed, and completes results that were left open.

Comparing the observations is in `provd.domain.updates.observations`, and the steps that record a result are
in `provd.updates.steps.result`.
"""
