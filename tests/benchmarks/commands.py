"""The CPU time of commands: `commands.py SOCKET CHECKOUT`.

SOCKET belongs to a running provd, and CHECKOUT is another version to compare with. The two versions take
turns, after one run that compiles them. A figure is the median of the whole process, user and system time.
"""

import resource
import subprocess
import sys
from pathlib import Path
from statistics import median

COMMANDS = ("status", "host list", "--help")
ROUNDS = 9


def cpu_seconds(checkout, socket, command):
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    words = [sys.executable, "-E", "-m", "provd", "--server", socket, *command.split()]
    ended = subprocess.run(words, cwd=checkout, capture_output=True, text=True)
    assert ended.returncode in (0, 3), ended.stderr
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def main(socket, other):
    checkouts = (Path(__file__).parents[2], other)
    for command in COMMANDS:
        rounds = [
            [cpu_seconds(checkout, socket, command) for checkout in checkouts] for _ in range(ROUNDS + 1)
        ]
        ours, theirs = map(median, zip(*rounds[1:], strict=True))
        print(f"{command}: {ours:.2f} s against {theirs:.2f} s, {ours / theirs:.2f} times")


if __name__ == "__main__":
    main(*sys.argv[1:])
