"""The manual that is installed with provd."""
