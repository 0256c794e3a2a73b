"""What a rescued guest has left on its node."""
