"""The `sitecustomize` of a container: root compiles the same source only once, in all containers.

Each installation compiles thousands of files. It still writes its own bytecode files, and the service,
which is not root, reads only those. On import, Python corrects the file name in the code.
"""

import marshal
import os
import sys
from importlib.machinery import SourceFileLoader
from importlib.util import source_hash

compile_source = SourceFileLoader.source_to_code


def compile_once(loader, data, *arguments, **options):
    kept = f"/srv/compiled/{source_hash(data).hex()}.{sys.implementation.cache_tag}"
    try:
        with open(kept, "rb") as file:
            return marshal.loads(file.read())
    except FileNotFoundError:
        code = compile_source(loader, data, *arguments, **options)
    with open(f"{kept}.{os.getpid()}", "wb") as file:
        marshal.dump(code, file)
    os.replace(file.name, kept)
    return code


if os.geteuid() == 0 and not sys.flags.optimize and os.access("/srv/compiled", os.W_OK):
    SourceFileLoader.source_to_code = compile_once
