"""The programs in a lab that 0.6.0 has saved name this file. It passes their call on."""

import os
import sys

if __name__ == "__main__":
    os.execv("/usr/bin/perl", ["perl", __file__.removesuffix(".py") + ".pl", sys.executable, *sys.argv[1:]])
