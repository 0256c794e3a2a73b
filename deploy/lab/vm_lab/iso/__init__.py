"""`deploy/try --iso`: a Proxmox ISO becomes a cluster of two virtual machines. Nothing in it is simulated.

`trial` has the steps. `owner` orders them through provd's API, and `judge` tests the result on the nodes.
"""
