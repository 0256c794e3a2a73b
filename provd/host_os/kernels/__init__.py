"""The kernels that a member has: the pin that holds one back, and the old ones."""
