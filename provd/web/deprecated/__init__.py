"""The deprecated routes and JSON fields of provd 0.1, for scripts and state of that release.

Add no features here: the current API is in the other subpackages of `provd.web`, and the deprecated commands
are in `provd.cli.deprecated`. `deploy/older-releases.md` names the replacements.
"""
