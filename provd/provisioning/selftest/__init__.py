"""Test installations: the checks before one, its virtual machine, its steps, and what it proves.

The steps that it shares with a real installation are in `baremetal/boot_steps.py` and `provisioning/rebuild`.
The hardware test of a real machine is not here either: see `baremetal/live_system`.
"""
