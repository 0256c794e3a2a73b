"""An extension of the daemon that logs each module that its event loop imports."""

import sys
import threading

MARK = "imported by the event loop:"


class Watch:
    @staticmethod
    def find_spec(name, path, target=None):
        if threading.current_thread() is threading.main_thread():
            print(MARK, name, file=sys.stderr, flush=True)


def install(app):
    sys.meta_path.insert(0, Watch)
