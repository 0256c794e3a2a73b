"""The help of `provd`, `provd host` and `provd cluster`, which list their commands by job."""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import click


class HelpSection(NamedTuple):
    """A section of `provd --help-all`: the commands for one kind of task, with an example."""

    title: str
    example: str
    lines: Mapping[str, str]
    """What each command does. `host list, show` stands for `host list` and `host show`."""


FRONT_DOORS = {
    "Your jobs:": {
        "status": "See what is wrong, and what to do about it",
        "host install": "Install a new machine, and add it to the cluster",
        "host rebuild": "Install a node again, and bring its guests back",
        "cluster update": "Install updates, one node at a time",
        "recovery check": "See what you would lose if a node died",
        "host recover": "Bring a dead node and all its guests back",
    },
    "Set up:": {
        "setup": "Install provd as a service on this machine",
        "sign-in": "Print a link that opens the dashboard",
        "cluster connect": "Connect your cluster, and import its nodes",
        "doctor": "Test provd's setup and PXE boot",
        "manual": "Read the manual",
    },
}
"""The commands of the first help screen."""
SHOWS_ALL = "provd.help-all"
REHEARSAL = "`provd host rebuild HOST --rehearse`"

ROOT_SECTIONS = (
    HelpSection(
        "Look",
        "provd cluster status",
        {
            "status, attention": "What needs you now; accept what lasts",
            "cluster status": "Quorum, and each node's health, guests and updates",
            "host list, show": "The registered hosts and their states",
            "operation": "Follow, cancel or resume a running job",
            "cluster check": "Test provd's access to the nodes, and their setup",
            "doctor": "Find out why PXE boot does not work",
            "manual": "Read the manual",
        },
    ),
    HelpSection(
        "Set up",
        "provd cluster connect 192.168.1.11",
        {
            "setup": "Install provd as a service on this machine",
            "sign-in": "Print a link that opens the dashboard",
            "cluster connect": "Connect your cluster, and import its nodes",
            "settings": "PXE boot, root password and other settings",
            "image": "Download or import the Proxmox installer",
        },
    ),
    HelpSection(
        "Install",
        "provd host install pve4 --wait",
        {
            "machine": "New machines that have booted from the network",
            "host install, inspect": "Install one as a node, or only read its disks",
            "host sheet, join": "Install a node from a USB stick instead",
            "cluster create": "Install several hosts as a new cluster",
            "selftest": "Run a test installation in a virtual machine",
            "preflight": "Check whether one host can be rebuilt",
            "host rebuild": "Erase a host, and install it again",
            "host move": "Move a running node to a new disk or machine",
            "cluster rebuild": "Erase and install all nodes, one at a time",
        },
    ),
    HelpSection(
        "Update",
        "provd cluster update --restart-guests",
        {
            "cluster update": "Install updates, one node at a time",
            "cluster rollout": "Follow, pause or end an update or rebuild",
            "cluster schedule": "Update every week or month",
            "host update, restart": "Update or reboot one node",
            "host maintenance": "Migrate the guests off a node, or back",
        },
    ),
    HelpSection(
        "Recover",
        "provd host recover pve3",
        {
            "host recover": "Bring a dead node and all its guests back",
            "host rescue, return": "Run the guests of a dead node elsewhere, and back",
            "host replace": "Bring a dead node back on a new disk or machine",
            "host files": "Get a saved file back, or see what changed in it",
            "host repair": "Repeat the unfinished steps of an operation",
            "recovery": "Forecast a dead node; back up or restore provd",
            "backup, restore": "Save provd's database to a file, or load it",
        },
    ),
    HelpSection(
        "Administer",
        "provd token create grafana --role view",
        {
            "account": "Proxmox VE accounts that may sign in",
            "token, session": "API tokens, and browsers that are signed in",
            "login, logout": "Use these commands from another machine",
            "export, apply": "Keep the definitions of all hosts in a file",
            "check-config": "Find mistakes in the configuration files",
            "report": "Write a fault report without secrets",
            "serve": "Run the daemon in the foreground",
            "completion, man-page": "Print the shell completion or the man page",
        },
    ),
)

HOST_JOBS = {
    "Look": ("list", "show", "hardware"),
    "Set up": ("register", "edit", "inventory"),
    "Install": ("install", "inspect", "sheet", "join", "rebuild", "move", "retry", "cancel"),
    "Update": ("update", "restart", "maintenance"),
    "Recover": (
        "recover",
        "rescue",
        "replace",
        "return",
        "volumes",
        "guests",
        "files",
        "saved-settings",
        "unfinished",
        "repair",
    ),
    "Administer": ("power", "boot-once", "trust-bmc", "protect", "unprotect", "erase", "remove"),
    "Advanced": ("adopt", "apply-profile"),
}

CLUSTER_JOBS = {
    "Look": ("status", "check", "servers"),
    "Set up": ("connect", "import"),
    "Install": ("create", "rebuild"),
    "Update": ("updates", "update", "restart", "rollout", "schedule", "history"),
    "Administer": ("forget", "disconnect"),
}


def write_sections(formatter: click.HelpFormatter, sections: Mapping[str, Mapping[str, str]]) -> None:
    """Write titled lists of commands to a help text. The descriptions of all sections begin in one column."""
    width = max(len(name) for lines in sections.values() for name in lines)
    for title, lines in sections.items():
        formatter.write_paragraph()
        formatter.write(f"{title}\n")
        with formatter.indentation():
            formatter.write_dl([(name.ljust(width), line) for name, line in lines.items()])


def show_all_commands(context: click.Context, _option: click.Parameter, is_wanted: bool) -> None:
    """Handle `--help-all`: print the help with all sections, and exit."""
    if is_wanted and not context.resilient_parsing:
        context.meta[SHOWS_ALL] = True
        click.echo(context.get_help())
        context.exit()


def _redirect_rehearsal(group: click.Group, context: click.Context, word: str) -> None:
    """Fail with the command for a rehearsal if `word` asks for one, and the group has no such command."""
    if word.startswith("rehears") and word not in group.commands and not context.resilient_parsing:
        context.fail(f"Use {REHEARSAL}.")


class RootGroup(click.Group):
    """The top-level group, whose help lists the commands without importing any."""

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write `FRONT_DOORS`, or all of `ROOT_SECTIONS`, in place of click's alphabetical list."""
        if SHOWS_ALL in ctx.meta:
            sections = {f"{job.title}, for example: {job.example}": job.lines for job in ROOT_SECTIONS}
            write_sections(formatter, sections)
            more = "`provd host --help` and `provd cluster --help` list more commands."
        else:
            write_sections(formatter, FRONT_DOORS)
            more = "`provd --help-all` lists the other commands."
        formatter.write_paragraph()
        formatter.write_text(more)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the subcommand.

        For one that lacks its group, such as `update`, fail with the commands it can mean.
        """
        _redirect_rehearsal(self, ctx, args[0])
        groups = {"cluster": CLUSTER_JOBS, "host": HOST_JOBS}
        meant = [name for name, jobs in groups.items() if any(args[0] in names for names in jobs.values())]
        if meant and args[0] not in self.commands and not ctx.resilient_parsing:
            ctx.fail(f"Use {' or '.join(f'`provd {name} {args[0]}`' for name in meant)}.")
        return super().resolve_command(ctx, args)


class SectionedGroup(click.Group):
    """A group whose help lists its commands in sections. `jobs` has the command names by section title."""

    def __init__(self, *arguments: Any, jobs: Mapping[str, Sequence[str]], **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.jobs = jobs

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        _redirect_rehearsal(self, ctx, args[0])
        return super().resolve_command(ctx, args)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the commands with their short help, in the sections of `jobs`."""
        sections = {
            f"{title}:": {name: self.commands[name].get_short_help_str() for name in names}
            for title, names in self.jobs.items()
        }
        write_sections(formatter, sections)
