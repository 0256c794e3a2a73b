"""Decides which packages come back, and installs them."""
