"""From an empty provd to the first new node: connects a cluster, imports its members, adds a machine."""
