"""The Overview, provd's first page. It shows what provd has seen of the cluster, and waits for no node.

Health and alerts are worked out in `provd.monitoring`. The page of one host is in `provd.web.hosts`.
"""
