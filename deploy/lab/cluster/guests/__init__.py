"""The configuration files of guests, their migration, HA, and the guests that serve others."""
