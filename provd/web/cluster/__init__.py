"""The page Cluster and the API that creates, connects and checks the cluster.

The logic is in `provd.cluster` and `provd.provisioning`. Rollouts are in `provd.web.updates`.
"""
