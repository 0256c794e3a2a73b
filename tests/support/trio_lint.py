"""Runs flake8-async, with its slow second parser only for files that have a `yield` inside a `with`.

Of the rules that `deploy/test` enables, only ASYNC101 uses that parser, and it is about such a `yield`.
"""

import ast
import sys

import flake8_async


def parse_if_needed(source, parse=flake8_async.cst_parse_module_native):
    blocks = (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.With | ast.AsyncWith))
    yields = any(isinstance(node, ast.Yield | ast.YieldFrom) for block in blocks for node in ast.walk(block))
    return parse(source if yields else "")


if __name__ == "__main__":
    flake8_async.cst_parse_module_native = parse_if_needed
    sys.exit(flake8_async.main())
