"""The shell functions in roles.sh, which scripts for nodes put in front of their own text."""

from importlib.resources import files

FUNCTIONS = files(__package__).joinpath("roles.sh").read_text()
