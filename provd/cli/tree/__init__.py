"""Extensions of click: how commands are found, and how `--help` lists them.

The list of all commands is in `provd/cli/commands.py`.
"""
