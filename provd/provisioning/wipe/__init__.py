"""The wipe, an operation that erases the disks of a host with the live system.

The machine's reports are handled in `provisioning/callbacks`, and the live system is in
`baremetal/live_system`.
"""
