"""The settings that administrators change in provd. They lie beneath the YAML files."""
