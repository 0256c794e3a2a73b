"""The cluster's own configuration, /etc/pve: saved with snapshots, and written only when no node is left."""
