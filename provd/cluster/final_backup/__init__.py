"""Whether guests can sit out the installation of their node, and where their backups go."""
