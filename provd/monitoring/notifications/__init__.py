"""Sends messages to people, through apprise, and to programs, as webhooks."""
