"""Reads where guests can run: the rules of HA, what each node offers, and what hinders a migration."""
