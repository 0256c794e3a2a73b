"""The HTTPS API of a node. `routes.py` lists its routes."""
