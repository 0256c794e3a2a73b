"""A stand-in for a provd that does not know yet whether it may act."""

from provd.store.admin.authority import Authority


class NotYetKnown(Authority):
    """As right after the start: only a look tells."""

    refusal = ""

    async def observe(self):
        self.refusal = "another provd has taken over"
