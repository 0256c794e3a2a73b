"""Models and rules for updates: packages, kernels, rollouts, schedules and results.

The operations that update nodes are in `provd/updates`. The code that runs apt is in `provd/host_os/apt`.
"""
