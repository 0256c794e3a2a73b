"""What a rebuild erases, what it keeps, and what comes back."""
