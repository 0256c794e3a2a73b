"""Models and rules for VMs and containers: migration, final backups, roles and recovery options.

The code that moves, backs up and restores guests is in `provd/cluster`. The plans of a rescue and a failback
are in `provd/domain/recovery`.
"""
