"""How the commands are found, and how `--help` lists them."""
