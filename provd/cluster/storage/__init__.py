"""The one rule for data: `locate` says where a volume is, and `survives` whether it outlasts a loss.

The gate, the rescue, the replacement and the forecast all ask it. It reads nothing itself: they pass what a
running node has reported, or what its saved settings say.
"""
