"""Works out each day what would happen if a node died. It changes nothing in the cluster.

The result models and their rules are in `provd/domain/recovery/forecast`. The plans that it tries out are in
`provd/recovery/rescue` and `provd/recovery/replace`.
"""
