"""Lists, downloads and compares saved files."""
