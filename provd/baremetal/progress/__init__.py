"""How far the installation of a machine is."""
