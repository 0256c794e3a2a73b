"""A directory that can hang like a hard NFS mount whose server is off."""

import builtins
import errno
import io
import os
import threading

CALLS = {os: ("stat", "lstat", "open", "listdir", "scandir", "utime"), io: ("open",), builtins: ("open",)}


class Nas:
    def __init__(self, directory, patch):
        self.disk = directory / "nas-disk"
        self.mount_point = directory / "nas-mount"
        self.hangs = False
        self.hanging = []
        """The events for which threads wait."""
        self.disk.mkdir()
        self.mount_point.symlink_to(self.disk)
        for module, names in CALLS.items():
            for name in names:
                patch.setattr(module, name, self._guarded(getattr(module, name)))

    def release(self):
        """End the calls that hang. They fail if the NAS is still off."""
        while self.hanging:
            self.hanging.pop().set()

    def _guarded(self, call):
        def guarded(*arguments, **options):
            if self.hangs and arguments and str(arguments[0]).startswith(str(self.mount_point)):
                assert threading.current_thread() is not threading.main_thread(), "the event loop hangs"
                self.hanging.append(released := threading.Event())
                released.wait()
                if self.hangs:
                    raise OSError(errno.EIO, os.strerror(errno.EIO))
            return call(*arguments, **options)

        return guarded
