"""What the replacement of a dead member would do, checked before anything changes."""
