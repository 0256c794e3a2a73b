"""Creates a cluster on the first host that provd installs.

Later hosts join it in `cluster/join`. A cluster that exists already is connected in `cluster/connect`, and
one that has lost all its nodes is restored in `cluster/last_node`.
"""
