"""Models and validation of what provd installs: plan, disk layout, network and profile.

The operations that install hosts are in `provd/provisioning`. The code that applies a profile is in
`provd/host_os/profile`.
"""
