"""The steps that let Ceph do without a node."""
