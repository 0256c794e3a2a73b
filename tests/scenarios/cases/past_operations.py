"""Reads which operations the commands of a case have started."""


async def kinds(terminal):
    return [operation["kind"] for operation in (await terminal.read("operation list --all"))[::-1]]
