"""What depends on a node while it is away."""
