"""Gives the next kernel its drivers, and keeps a new system from losing its network cards."""
