"""Makes a program of a simulated machine misbehave, or wait for the test."""

import os
import shlex
import shutil
from contextlib import ExitStack, asynccontextmanager, contextmanager
from functools import partial

import trio

from deploy.lab.machine.root_directory import write_file
from deploy.lab.runtime import SIMULATOR
from support.daemon.world import TIMEOUT


@contextmanager
def faulty(root, program, arguments, script):
    """The shell runs `script` first if the arguments match that pattern. `$real` is the program."""
    path = root / "usr/local/bin" / program
    draft = root / f"faulty-{program}"
    real = root / f"real-{program}"
    is_simulated = path.exists()
    found = shutil.copy(path, real) if is_simulated else shutil.which(program)
    lines = f'real={shlex.quote(str(found))}\ncase "$*" in {arguments}) {script};; esac\nexec "$real" "$@"\n'
    write_file(draft, f"#!/bin/sh\n{lines}", 0o755)
    draft.replace(path)
    try:
        yield
    finally:
        if is_simulated:
            shutil.copy(real, draft).replace(path)
        else:
            path.unlink()


@asynccontextmanager
async def held(roots, program, arguments):
    """Yields a function that returns when a machine calls the program, which waits until the block ends."""
    pipe = roots[0] / f"held-{program}"
    os.mkfifo(pipe)
    with ExitStack() as stack:

        async def reached():
            with trio.fail_after(TIMEOUT):
                opened = await trio.to_thread.run_sync(partial(pipe.open, "wb"), abandon_on_cancel=True)
            stack.enter_context(opened)
            pipe.unlink()

        quoted = shlex.quote(str(pipe))
        for root in roots:
            stack.enter_context(faulty(root, program, arguments, f"[ ! -p {quoted} ] || read -r _ <{quoted}"))
        yield reached
    if simulation := SIMULATOR.get():
        simulation.settle()  # The program advances the clock, which must not race with the test's next step.
