"""Parsing, validation, escaping and formatting of text.

A parser for the values of one model is beside that model, such as `Mac.parse` in `provd/domain/hosts.py`. The
templates of pages are in `provd/web/templates`.
"""
