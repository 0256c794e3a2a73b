"""The steps that update and reboot a running node, and that verify it afterwards.

Their order is in `provd.updates.operation`. Steps that other operations share, like moving guests, are in
`provd.cluster`.
"""
