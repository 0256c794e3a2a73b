"""What the store keeps only for earlier releases: deprecated events, and operations that 0.1 started.

Changes of the schema are in `provd/store/migrations`. Deprecated routes and commands are in
`provd/web/deprecated` and `provd/cli/deprecated`.
"""
