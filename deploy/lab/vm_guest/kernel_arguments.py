"""Kernel arguments of the lab's own machines."""

_UNUSED_PARTS = (
    "trace_eval_init",
    "tracer_init_tracefs",
    "ftrace_check_for_weak_functions",
    "slab_sysfs_init",
)

KERNEL_ARGUMENTS = [
    "console=ttyS0,115200",
    "oops=panic",
    # This check panics if a busy computer delays the first timer interrupts.
    "no_timer_check",
    # In software emulation, self-tests and debugging interfaces take a third of the kernel's start time.
    "cryptomgr.notests",
    "rodata=off",
    f"initcall_blacklist={','.join(_UNUSED_PARTS)}",
]
