"""Watches the cluster and provd while they run, raises alerts, and sends notifications.

It repairs nothing: dead nodes are handled in `provd.recovery`. The periodic survey of the cluster is in
`provd.cluster.monitor`, and the checks of provd's own setup are in `provd.admin.doctor`.
"""
