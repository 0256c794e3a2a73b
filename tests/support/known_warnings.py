"""Warnings are errors in all tests, except for this one."""

UNSENT_BODY = "Async generator 'httpx._content.ByteStream"
"""httpcore drops the iterator over a request's body if sending is cancelled or fails. Trio closes it, and it
holds only bytes. Any test can end, or switch a machine off, at that moment."""

FILTER = f"ignore:{UNSENT_BODY}:ResourceWarning"

STRICT = ("-W", "error", "-W", FILTER)
"""Options of Python for a process that sends requests."""
