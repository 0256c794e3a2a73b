"""What the store keeps only for operations that provd 0.1 started.

Changes of the schema are in `provd/store/migrations`.
"""
