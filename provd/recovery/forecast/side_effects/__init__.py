"""What stops with a node besides its guests: the network, provd itself, and the way of its alarm."""
