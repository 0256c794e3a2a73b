"""The steps of operations, by subject. Each has its action, its undo and its sentences in one place."""
