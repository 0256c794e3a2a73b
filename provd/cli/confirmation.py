"""Shows the plan of an operation, asks what is open, and starts it. The daemon writes the plan."""

import shutil
from collections.abc import Callable, Iterable, Mapping
from functools import wraps
from typing import Any, NamedTuple

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.cluster.root_login import retry_login
from provd.cli.consents import missing_options, open_choices, to_go_on
from provd.cli.errors import Blocked, Outdated
from provd.cli.operations import finish
from provd.cli.output import (
    WIDEST,
    can_ask,
    choose,
    confirm,
    operation_options,
    output_option,
    print_checks,
    print_json,
    wrapped_text,
)
from provd.domain.text.labels import check_words
from provd.domain.text.wording import counted

verbose_option = click.option(
    "-v", "--verbose", is_flag=True, help="Show all checks and details before the question."
)


class Flags(NamedTuple):
    """The options that mean the same for each operation."""

    dry_run: bool = False
    verbose: bool = False
    waits: bool = False
    yes: bool = False
    output: str = "table"
    force: bool | None = None
    """None: the command has no such option."""

    @property
    def asks(self) -> bool:
        return can_ask(self.yes) and not self.dry_run


def plan_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options of `Flags` but `--force`, and pass all of them to the command as `flags`."""

    @wraps(command)
    def with_flags(*arguments: object, **options: Any) -> None:
        flags = Flags(**{name: options.pop(name) for name in Flags._fields if name in options})
        command(*arguments, flags=flags, **options)

    return verbose_option(operation_options(output_option(with_flags)))


class Draft[Plan: views.OperationPlanView]:
    """A request that has not started yet, and its plan."""

    anyway = "To start it anyway, use --force."
    method = "POST"
    needs_yes = True
    """False: a script can start it without `--yes`, but then confirms no disks for a pool."""

    def __init__(
        self, client: Client, path: str, request: Json, flags: Flags, *, returns: type[Plan]
    ) -> None:
        self.client = client
        self.path = path
        self.request = request
        self.flags = flags
        self._returns = returns
        self._plan: Plan | None = None
        self._asked: set[tuple[str, str | int]] = set()

    @property
    def plan(self) -> Plan:
        """The dry run of the request as it is now. At a terminal, a wrong login in it is asked again."""
        if self._plan is None:
            self._plan = retry_login(self.request.get("onto", {}), self.dry_run)
        return self._plan

    def dry_run(self) -> Plan:
        plan: Plan = self.client.request(
            self.method, self.path, self.request, dry_run="true", returns=self._returns
        )
        return plan

    def answer(self, **fields: object) -> None:
        """Add fields to the request. That needs a new plan."""
        self.request |= fields
        self._plan = None

    def run[Started](
        self, started: type[Started], as_json: Callable[[Plan], object] = lambda plan: plan
    ) -> Started | None:
        """Ask what is open, show the plan, and start it after a confirmation. A dry run returns None.

        `as_json` gives what a dry run prints with `-o json`. Raises `Blocked`.
        """
        flags = self.flags
        while True:
            while flags.asks and self.ask():
                pass
            if flags.dry_run and flags.output == "json":
                print_json(as_json(self.plan))
            self.show()
            if flags.dry_run:
                lines = self.plan["effect"], self.plan["message"], "This was a dry run: nothing has started."
                click.echo("\n".join(filter(None, lines)), err=True)
                return None
            self.confirm()
            try:
                return self.start(started)
            except Outdated as changed:
                if flags.yes or not self.plan["question"]:  # Nobody would confirm the new plan.
                    raise
                click.secho(f"\n{changed.message}", fg="yellow", err=True)
                self.answer()

    def run_operation(self, as_json: Callable[[Plan], object] = lambda plan: plan) -> None:
        """Do as `run` for a single operation, and report or follow that."""
        if started := self.run(views.OperationView, as_json):
            finish(self.client, started, self.flags.waits, self.flags.output)

    def ask(self, *, only_consents: bool = False) -> bool:
        """Ask the open choices of the present plan. Returns whether the answers need a new one."""
        for choice in open_choices(self.plan, self.request):
            field, item = key = choice["field"], choice["item"]
            if key in self._asked or not choice["question"] or (only_consents and not choice["check"]):
                continue
            if choice["follows"] and self._plan is None:
                break
            self._asked.add(key)
            if (given := _ask(choice)) != choice["value"]:
                value = choice["yes"] if given is True else given
                self.answer(**{field: [*self.request.get(field, ()), item] if item else value})
        return self._plan is None

    def show(self, more: Mapping[str, Iterable[str]] = frozendict()) -> None:
        """Print the findings and the summary, which ends with the sections of `more`. Raises `Blocked`."""
        plan = self.plan
        if not self.is_blocked:
            print_findings(plan, self.flags.verbose)
            if sections := {**plan["changes"], **plan["losses"], **more}:
                print_summary(sections)
            return
        way_on = to_go_on(missing_options(plan, self.request), map(check_words, plan["still_blocked"]))
        if not way_on and plan["overridable"] and self.flags.force is not None:
            print_summary(plan["losses"])
            way_on = f" {self.anyway}"
        raise Blocked(plan["message"] + way_on, plan["checks"])

    @property
    def is_blocked(self) -> bool:
        return self.plan["verdict"] == "blocked" and not (self.flags.force and self.plan["overridable"])

    def confirm(self) -> None:
        """Ask the question of the plan. Without one, or with `--yes`, the output still has its effect."""
        effect, question = self.plan["effect"], self.plan["question"]
        if not (self.needs_yes or self.flags.yes or self.flags.asks):
            if self.plan["as_shown"].get("pool_disks"):
                self.plan["as_shown"] = {}
                click.echo("Without --yes, this confirms no blank disks for a pool.", err=True)
            return
        if effect and (self.flags.yes or not question):
            click.echo(effect, err=True)
        if question:
            confirm(f"{effect} {question}".strip(), self.flags.yes, name=self.plan["typed_name"])

    def start[Started](self, started: type[Started]) -> Started:
        """Start the plan as it was shown. Raises `Outdated` if its losses have grown since."""
        override = self.plan["override"] if self.flags.force else {}
        request = {**self.request, **self.plan["as_shown"], **override}
        return self.client.request(self.method, self.path, request, returns=started)


def with_text(plan: views.OperationPlanView) -> Json:
    """Return a plan for `-o json`, with its changes and its effect as one text in the field `plan`."""
    lines = [line for section in plan["changes"].values() for line in section]
    return {**plan, "plan": "\n".join(filter(None, [*lines, plan["effect"]]))}


def _ask(choice: views.PlanChoiceView) -> bool | str:
    default = choice["default"]
    if isinstance(default, bool):
        return click.confirm(choice["question"], default, err=True)
    return choose(choice["question"], {str(default): "", **choice["options"]})


def print_findings(plan: views.OperationPlanView, verbose: bool) -> None:
    """Print the findings of a plan to stderr, and count its other checks.

    With `verbose`, it prints all checks, the details and the steps.
    """
    if verbose:
        print_checks(plan["checks"], err=True)
        print_lists(plan["details"], err=True)
        if plan["steps"]:
            click.echo(click.wrap_text(f"Steps: {' → '.join(plan['steps'])}"), err=True)
        return
    if not plan["checks"]:
        return
    passed = sum(check["result"] == "ok" for check in plan["checks"])
    notes = sum(check["routine"] for check in plan["checks"])
    parts = {f"{counted(passed, 'check')} passed": passed, counted(notes, "note"): notes}
    counts = ", ".join(words for words, number in parts.items() if number)
    print_checks(plan["findings"], counts and f"{counts}. To see all: --verbose", err=True)


def print_lists(sections: Mapping[str, Iterable[str]], *, err: bool) -> None:
    """Print each section as its title, and its lines below that. Empty ones are left out."""
    for title, texts in sections.items():
        if lines := [f"  {text}" for text in texts]:
            click.secho(f"{title}:", bold=True, err=err)
            click.echo("\n".join(lines), err=err)


def print_summary(parts: Mapping[str, Iterable[str]]) -> None:
    """Print titled sections to stderr in two columns, wrapped to the terminal. Empty ones are left out."""
    indent = " " * (max(map(len, parts), default=0) + 2)
    width = min(shutil.get_terminal_size().columns, WIDEST) - len(indent)
    click.echo(err=True)
    for title, texts in parts.items():
        if lines := f"\n{indent}".join(wrapped_text(text, width, indent + "  ") for text in texts):
            click.echo(click.style(title.ljust(len(indent)), bold=True) + lines, err=True)
