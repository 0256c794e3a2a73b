"""Updates of running members: what apt plans, the installation, and the restart."""
