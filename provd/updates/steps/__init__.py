"""The steps that update and restart a running member."""
