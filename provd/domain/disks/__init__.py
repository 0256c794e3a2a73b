"""Rules that name and recognize disks, and decide which of them an installation erases.

The live system that lists and erases disks is in `provd/baremetal/live_system`. The record of a wipe is in
`provd/domain/baremetal/wipe.py`.
"""
