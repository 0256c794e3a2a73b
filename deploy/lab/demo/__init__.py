"""What `deploy/try` adds to the lab: guests, and a tour in a bar above the dashboard."""
