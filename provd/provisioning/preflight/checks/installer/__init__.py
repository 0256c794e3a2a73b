"""Whether the machine can boot the installer, and be installed as planned."""
