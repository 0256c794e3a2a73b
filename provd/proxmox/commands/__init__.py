"""How a member leaves the cluster, and how the rest of it is cleaned up."""
