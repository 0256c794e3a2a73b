"""What the first page says about the cluster. It shows what provd has seen, and waits for no node."""
