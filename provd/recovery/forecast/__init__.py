"""Works out each day what would happen if a node died. It changes nothing in the cluster."""
