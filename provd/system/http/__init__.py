"""The HTTP clients, and the socket and certificate of provd's server. The server is in `provd/web`."""
