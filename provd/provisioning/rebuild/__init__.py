"""The kinds of operations, each as a list of steps."""
