"""What would happen if a node died: the stored result, and the gaps that follow from it."""
