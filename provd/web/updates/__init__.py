"""The page Updates."""
