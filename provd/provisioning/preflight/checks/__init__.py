"""Each check is a pure function of the `Facts`. None: it does not apply to this host.

`preflight.py` lists all checks in their order.
"""
