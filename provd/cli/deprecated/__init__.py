"""Behaviour of commands that is kept only for scripts that were written for provd 0.1.

Current commands are in the neighbouring packages, and their aliases in `provd/cli/commands.py`.
"""
