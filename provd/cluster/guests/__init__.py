"""What remains to be done for the guests of a dead member: the list, and its actions."""
