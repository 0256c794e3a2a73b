"""How long a test waits for what has to come.

Only a test that fails waits so long: the limit is far above what any step takes on a busy machine.
"""

TIMEOUT = 300.0
"""Seconds."""
