"""The page Updates, and the API for updates, reboots, maintenance, rollouts and their schedule.

The operations, their checks and the scheduler are in `provd.updates`.
"""
