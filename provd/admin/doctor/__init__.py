"""What network boot needs, checked without changing anything."""
