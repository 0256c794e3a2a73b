"""The seeds that a test of drawn homelabs runs."""

import os


def chosen_seeds(default):
    """Return those in PROVD_HOMELABS or else in `default`, which are lists such as `7,20-30`."""
    ranges = (word.split("-") for word in os.environ.get("PROVD_HOMELABS", default).split(","))
    return [seed for ends in ranges for seed in range(int(ends[0]), int(ends[-1]) + 1)]
