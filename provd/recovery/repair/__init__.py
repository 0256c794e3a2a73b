"""Repairs a running node: finishes its unfinished steps, applies its profile again, or marks it ready.

Most of the steps are defined by the packages that run them first, such as `provd/provisioning` and
`provd/cluster`. A dead node is handled in `provd/recovery/replace`.
"""
