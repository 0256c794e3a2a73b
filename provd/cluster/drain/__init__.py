"""Plans and runs the migration or shutdown of a node's guests before it stops, and their return.

Whether a node may stop at all is decided in `cluster/ok_to_stop`. Guests that stay through an installation
are handled in `cluster/final_backup`, and those of a dead node in `recovery`.
"""
