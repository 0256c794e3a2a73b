"""The current status of the cluster: survey, health checks and monitoring."""
