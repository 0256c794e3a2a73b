"""Lets provd survive its machine: encrypted copies of its state, and a takeover from one of them."""
