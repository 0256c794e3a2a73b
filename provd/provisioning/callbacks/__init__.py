"""Answers machines: boot scripts, answer files, and the reports of installers and live systems."""
