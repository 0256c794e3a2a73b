"""Test installations: the checks before one, its virtual machine, and what it proves."""
