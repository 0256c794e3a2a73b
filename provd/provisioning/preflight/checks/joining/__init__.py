"""Whether the new system can join the cluster, and fits it."""
