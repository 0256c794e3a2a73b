"""The tables about updates and rollouts: pending packages, progress, results, the schedule and the history.

The code that updates and reboots nodes is in `provd/updates`.
"""
