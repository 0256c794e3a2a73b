"""Models and rules for the rescue, replacement, move and failback of a node.

The operations that carry them out are in `provd/recovery`. The recovery options of a single guest are in
`provd/domain/guests`.
"""
