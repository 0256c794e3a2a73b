"""Deprecated: what provd 0.1 offered, translated to today's code for scripts and state of that release.

Add no features here. `deploy/docs/upgrading.md` names the replacements.
"""
