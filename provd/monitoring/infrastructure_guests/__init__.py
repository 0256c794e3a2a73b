"""The record of the guests that are servers."""
