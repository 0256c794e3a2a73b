"""Which disks an installation erases."""
