"""The dialogue of `provd host recover`, which takes each step that the daemon names."""

from collections.abc import Sequence
from contextlib import suppress

import click
from attrs import define, field

from provd.cli import views
from provd.cli.client import Client, Json, chosen_fields
from provd.cli.confirmation import Flags
from provd.cli.consents import missing_options, open_consents, to_go_on
from provd.cli.errors import Blocked, Failed, Unfinished
from provd.cli.follow import check_outcome
from provd.cli.operations import finish
from provd.cli.output import can_ask, choose, confirm, print_checks
from provd.cli.provisioning.manual_install import ask_installed_address
from provd.cli.provisioning.new_machine import choose_discovered
from provd.cli.recovery import failback, guests, replace, rescue
from provd.cli.words import guest_label, title_of
from provd.system import clock

RESET_SECONDS = 240
"""How long a node may take to answer again after HA has reset it."""
REPLICATION_SECONDS = 120
"""How long provd may take to put the replication jobs of a restored guest back."""
POLL_SECONDS = 10
WHILE_DOWN = frozenset({"find_node", "rescue", "replace"})
"""The steps that rely on the confirmation that the node is off."""
RESCUE_HEADING = "1. Get the guests running"
WAYS = {
    "disk": "The same machine with a new system disk, by PXE boot",
    "machine": "Another machine, by PXE boot",
    "stick": "I install Proxmox VE from a USB stick",
    "later": "Not now, or I have repaired it and it runs again",
}


@define(kw_only=True)
class Recovery:
    """One run of `provd host recover`. The daemon names each step, and this shows its plan and asks."""

    client: Client
    name: str
    path: str
    consents: Json
    """The request fields of the confirmations that the owner has given."""
    accept_missing: bool
    abandoned: tuple[int, ...] = ()
    accepts_old_backup: bool = False
    discards_old_data: bool = False
    keeps_password: bool
    mac: str | None
    onto: str | None
    fingerprint: str | None
    password: str | None
    verbose: bool
    dry_run: bool
    waits: bool
    yes: bool
    _down_since: tuple[str | None, ...] = field(init=False, default=(None, None))
    """The start of the outage for which the confirmations were given."""
    _moved: dict[int, str] = field(init=False, factory=dict)
    """The guests that were on other nodes before the replacement, and that no return has brought back."""
    _taken: set[str] = field(init=False, factory=set)
    """The steps that this run does not take again."""
    _offered: set[int] = field(init=False, factory=set)
    """The guests for which this run has offered a start or restore."""
    _explained: set[int] = field(init=False, factory=set)
    """The guests of which a plan of this run has said why they do not come back."""
    _promised: set[int] = field(init=False, factory=set)
    """The guests that the plan of the replacement has not called lost."""

    @property
    def asks(self) -> bool:
        return can_ask(self.yes) and not self.dry_run

    @property
    def _accepts_missing(self) -> bool:
        """Whether a plan may include losses: the owner has allowed that, or confirms the plan."""
        return self.accept_missing or not self.yes

    @property
    def _rescue_request(self) -> Json:
        given = {key: key in self.consents for key in ("old_system_is_off", "lower_expected_votes")}
        return chosen_fields(given | {"discard_old_data": self.discards_old_data})

    def run(self) -> None:
        """Take the steps that the daemon names, until none is left."""
        take = {
            "wait": self._wait,
            "rejoin": self._rejoin,
            "find_node": self._find_node,
            "rescue": self._rescue,
            "replace": self._replace,
            "guests": self._restore_guests,
            "return": self._return_guests,
            "repair": self._repair,
        }
        answer = self._next_step()
        if answer["failed"] and not self.waits and not self.dry_run:
            click.echo("The last step has failed. To try it again, add --wait.", err=True)
            check_outcome(answer["failed"])
        while (step := answer["step"]) in take:
            if step in WHILE_DOWN and self._taken.isdisjoint(WHILE_DOWN):
                self._mention_way_back()
                self._down_since = self._outage_start()
                self._require_consents(answer)
            if step != "guests":  # A server that has started can make more backups readable.
                self._taken.add(step)
            take[step](answer)
            answer = self._next_step()
        if step != "none":
            raise Failed(answer["message"])
        self._conclude(self._after_replication(answer))

    def _after_replication(self, answer: views.NextStepView) -> views.NextStepView:
        """Wait for the jobs that a restore has paused, which provd puts back after the operation's end."""
        for _ in range(REPLICATION_SECONDS // POLL_SECONDS if self.waits and not self.dry_run else 0):
            if answer.get("unfinished_replication") != "paused" or answer["guests"]:
                break
            clock.sleep(POLL_SECONDS)
            if (answer := self._next_step())["step"] != "none":
                raise Failed(answer["message"])
        return answer

    def _next_step(self) -> views.NextStepView:
        body: Json = {
            "skip": sorted(self._taken),
            "skip_guests": sorted(self._offered),
            "accept_missing": self._accepts_missing,
            "rescue": self._rescue_request,
            "assume_confirmed": self.asks or self.dry_run,
            "replace": None if self.asks else self.consents,
        }
        answer = self.client.post(f"{self.path}/recovery/check", body, returns=views.NextStepView)
        if answer["presence"] == "online" and answer["step"] not in ("wait", "rejoin"):
            self._taken |= WHILE_DOWN  # Another failure needs new confirmations.
        for guest in answer["failback"]["guests"]:
            self._moved.pop(guest["vmid"], None)
        return answer

    def _wait(self, answer: views.NextStepView) -> None:
        running = answer["running"]
        assert running is not None
        if self.dry_run or not self.waits:
            raise Failed(f"{self.name} is busy with {title_of(running)}. To wait for it, add --wait")
        self._follow(running)

    def _rejoin(self, answer: views.NextStepView) -> None:
        click.echo(answer["message"], err=True)
        self._confirm("Try the join again?")
        password = None if self.onto else self.password
        self._follow(
            self.client.post(
                f"{self.path}/repair", {"cluster_password": password}, returns=views.OperationView
            )
        )

    def _mention_way_back(self) -> None:
        """Say so if the node is only away after a failed PXE boot, and so needs no recovery."""
        for step in self.client.get(f"{self.path}/leftovers", returns=views.LeftoverList)["leftovers"]:
            if step["step"] == "return_old_system":
                click.echo(f"{self.name} may not be dead. {step['message']}\n", err=True)

    def _follow(self, started: views.OperationView) -> None:
        """Wait for an operation, or end the command if it only starts the next step."""
        with suppress(Unfinished):  # Later steps may finish them, and `_conclude` lists what remains.
            finish(self.client, started, self.waits, "table")
        if not self.waits:
            click.echo(f"When it has ended, go on with: provd host recover {self.name}", err=True)
            raise click.exceptions.Exit

    def _confirm(self, question: str) -> None:
        """Ask before a step. A dry run ends here, because the later steps depend on this one."""
        if self.dry_run:
            click.echo("This was a dry run: nothing has started.", err=True)
            raise click.exceptions.Exit
        confirm(question, self.yes)

    def _outage_start(self) -> tuple[str | None, ...]:
        """Return since when the node is out of the cluster, and since when it does not answer at all."""
        health = self.client.get(self.path, returns=views.HostView)["health"]
        return (health["since"], health.get("silent_since")) if health else (None, None)

    def _was_back(self) -> bool:
        """Whether the node has answered since the last look, which ends the owner's confirmations."""
        before = self._down_since
        self._down_since = self._outage_start()
        return any(old not in (None, new) for old, new in zip(before, self._down_since, strict=True))

    def _require_consents(self, answer: views.NextStepView) -> None:
        """In a script, raise one `Blocked` that names the confirmations of all steps that are missing."""
        if self.asks or self.dry_run:
            return
        report = self._preview_replacement(answer)
        checks = {consent["check"] for consent in _about_the_node(report, self.consents)}
        if checks or not self.yes:
            options = missing_options(report, self.consents) + ([] if self.yes else ["--yes"])
            may_be_reset = answer["step"] == "find_node"
            reset = f" {answer['message']} Then try again in three minutes." if may_be_reset else ""
            raise Blocked(
                f"The recovery of {self.name} needs your confirmation.{reset}\n"
                f"{self._replacement_warning(report)}{to_go_on(options)}",
                [check for check in report["checks"] if check["name"] in checks],
            )

    def _preview_replacement(self, answer: views.NextStepView) -> views.ReplacementView:
        return answer["replacement"] or self._replacement(dict(self.consents)).plan

    def _replacement(self, request: Json) -> replace.Replacement:
        flags = Flags(verbose=self.verbose, yes=self.yes, force=False)
        return replace.Replacement(
            self.client, f"{self.path}/replace", request, flags, returns=views.ReplacementView
        )

    def _unsaved(self, report: views.ReplacementView) -> list[views.GuestFateView]:
        """Return the guests whose data the replacement would leave in the old system, without consent."""
        return [
            guest
            for guest in report["guests"]
            if guest["leaves_data"]
            and guest["vmid"] not in self.abandoned
            and not (self.accept_missing and guest["partly_saved"])
        ]

    def _replacement_warning(self, report: views.ReplacementView) -> str:
        """Return what the replacement makes final, and the guests for which --yes does not confirm it."""
        limit = "must then stay off the network" if report.get("standalone") else "cannot rejoin"
        warning = f"The replacement {report['lockout']}. A repaired old system {limit}."
        if unsaved := self._unsaved(report):
            warning += f" {_only_data(unsaved)} So --yes stops before the replacement."
        return warning

    def _warn_of_unsaved(self, report: views.ReplacementView) -> None:
        """Name the guests that the replacement would strand. Raises `Blocked` if no question follows."""
        if not (unsaved := self._unsaved(report)):
            return
        advice = (
            f"If you can repair {self.name}, start it instead, and run `provd host recover {self.name}`. "
            "Otherwise keep its disks."
        )
        if not self.asks:
            options = (f"--abandon-guest {guest['vmid']}" for guest in unsaved)
            raise Blocked(f"{self._replacement_warning(report)} {advice}{to_go_on(options)}")
        click.secho(f"Warning: {_only_data(unsaved)} {advice}", fg="yellow", err=True)

    def _find_node(self, answer: views.NextStepView) -> None:
        """At a terminal, ask whether all nodes are off, and otherwise wait for one."""
        if not self.asks or "all_nodes_are_off" in self.consents:
            return
        if click.confirm(f"{answer['message']}\nAre all old nodes off, and do they stay off?", err=True):
            self.consents["all_nodes_are_off"] = True
            return
        click.echo("Waiting for another node to answer…", err=True)
        for _ in range(RESET_SECONDS // POLL_SECONDS):
            if self._next_step()["presence"] != "silent":
                return
            clock.sleep(POLL_SECONDS)
        raise Failed("No node answers. Start one, and run this command again")

    def _rescue(self, answer: views.NextStepView) -> None:
        """Run the guests on the other nodes, as far as possible."""
        path = f"{self.path}/rescue"
        accepts = self._accepts_missing
        body = self._rescue_request
        # The node may have died during the check.
        plan = (
            answer["rescue"] or rescue.plan_rescue(self.client, path, body, asks=self.asks or self.dry_run)[0]
        )
        asked = rescue.assumed_in(plan, body)
        has_work = bool(rescue.with_verdict(plan, "comes", "needs_consent") or plan["needs_lower_votes"])
        if plan["verdict"] == "blocked" and (self.asks or self.onto or not has_work):
            # What answers may be the new system from a USB stick. The replacement has its own checks.
            if has_work:
                print_checks(
                    [check for check in plan["checks"] if check["result"] != "ok"], plan["message"], err=True
                )
            return
        _heading(RESCUE_HEADING)
        if lossy := [
            guest["vmid"] for guest in rescue.with_verdict(plan, "needs_consent") if self._waits(guest)
        ]:
            body["leave_out"] = lossy
            plan = self.client.post(path, body | asked, dry_run="true", returns=views.RescueView)
        if self.yes:
            for guest in () if self.accepts_old_backup else rescue.with_outdated_backup(plan):
                click.echo(rescue.why_outdated(guest), err=True)
            plan, body = rescue.settle_outdated(
                self.client, path, plan, body | asked, accepts=self.accepts_old_backup
            )
        left = [guest for guest in plan["guests"] if guest["verdict"] != "done"]
        rescue.print_guests(left, self.verbose, err=not self.dry_run)
        self._explained = {guest["vmid"] for guest in rescue.with_verdict(plan, "cannot_come")}
        rescue.require_possible(plan, body | asked, self.verbose)
        if self.dry_run:
            if plan["confirmation"]["guests"] or plan["needs_lower_votes"]:
                click.echo(f"\nAfterwards, provd replaces {self.name} and returns its guests.")
                click.echo(self._replacement_warning(self._preview_replacement(answer)))
                raise click.exceptions.Exit
            return
        try:
            if started := rescue.start_rescue(self.client, path, plan, asked, accepts=accepts, yes=self.yes):
                self.consents |= asked
                self._follow(started)
        except click.Abort, Failed:
            click.echo(f"For a new plan, run `provd host recover {self.name}` again.", err=True)
            click.echo(f"To go on without a rescue: provd host replace {self.name}", err=True)
            raise

    def _waits(self, guest: views.PlannedGuestView) -> bool:
        """Whether a guest that a rescue could only take with losses waits for its node instead."""
        if guest.get("has_outdated_backup") and not any(loss["needs_consent"] for loss in guest["losses"]):
            question = f"{guest_label(guest)} would go {guest['summary']}. {guest['message']} Restore it?"
            return self.asks and not self.accepts_old_backup and not click.confirm(question, err=True)
        if self.accept_missing or not self.asks:
            return self.yes and not self.accept_missing
        losses = "; ".join(f"{loss['key']}: {loss['reason']}" for loss in guest["losses"])
        question = (
            f"{guest_label(guest)} can only run elsewhere without {losses or 'some of its data'}. "
            "Rescue it anyway?"
        )
        return not click.confirm(question, err=True)

    def _replace(self, answer: views.NextStepView) -> None:
        """Install the node again, with the guests that the daemon recommends."""
        self._taken |= WHILE_DOWN
        if unrescuable := answer["unrescuable"]:
            _heading(RESCUE_HEADING)
            rescue.print_guests(unrescuable, self.verbose, err=not self.dry_run)
            self._explained = {guest["vmid"] for guest in unrescuable}
        _heading("2. Bring the node back")
        is_wanted = not self.asks or bool(self.mac or self.onto) or self._ask_way()
        answer = self._next_step()
        if answer["presence"] == "unknown":
            raise Failed(answer["message"])
        if answer["presence"] == "online":
            click.echo(f"{self.name} is online again, and needs no replacement.", err=True)
            return
        if not is_wanted:
            click.echo(
                f"When it is repaired, or you have a new disk: provd host recover {self.name}", err=True
            )
            raise click.exceptions.Exit
        if self._was_back():
            self.consents = chosen_fields({"accept_untested": self.consents.get("accept_untested")})
        body = self.consents | chosen_fields({"mac": self.mac})
        body |= replace.login_fields(self.client, self.name, self.onto, self.fingerprint, self.password)
        draft = self._replacement(body)
        first = draft.plan
        if self.asks:
            draft.ask(only_consents=True)
        elif self.dry_run:
            draft.answer(**{consent["field"]: True for consent in _about_the_node(first, body)})
        draft.answer(
            restore_guests=first["recommended_guests"],
            newer_replicas={},  # provd has chosen these guests, so the owner has declined no replica.
            keep_root_password=None if self.keeps_password else False,
            start_as_before=True,
        )
        self._show_replacement(draft)
        report = draft.plan
        if self.dry_run:
            click.echo(self._replacement_warning(report))
            raise click.exceptions.Exit
        self._warn_of_unsaved(report)
        draft.confirm()
        if self._was_back():
            raise Blocked(f"{self.name} was online meanwhile. Switch it off, and run this command again.")
        move = self.client.get(f"{self.path}/move", returns=views.MoveView)
        if move["off_at"] is None:  # After a move, the replacement brings those back.
            away = (guest for guest in report["guests"] if guest["fate"] in ("recovered", "moved"))
            self._moved = {guest["vmid"]: guest_label(guest) for guest in away}
        self._follow(draft.start(views.OperationView))

    def _show_replacement(self, draft: replace.Replacement) -> None:
        """Print the plan of the replacement, without explaining a loss that the rescue has explained."""
        fates = draft.plan["guests"]
        draft.explained = [
            guest["vmid"] for guest in fates if guest["fate"] == "lost" and self._is_explained(guest)
        ]
        draft.show()
        self._explained = {guest["vmid"] for guest in fates if guest["lost"]}
        self._promised = {guest["vmid"] for guest in fates} - self._explained

    def _is_explained(self, guest: views.GuestFateView | views.GuestTaskView) -> bool:
        """Whether a lost guest's message can be left out: this run has shown it, and no disk may be left."""
        return guest["vmid"] in self._explained and not guest["has_disks_left"]

    def _ask_way(self) -> bool:
        """Ask how the node comes back, and for the machine if it is another. Returns False for "not now"."""
        way = choose(f"How does {self.name} come back?", WAYS)
        if way == "machine":
            self.mac = choose_discovered(self.client)
        elif way == "stick":
            self.onto = ask_installed_address(self.client, self.path)
        return way != "later"

    def _restore_guests(self, answer: views.NextStepView) -> None:
        """Start or restore guests. After a failure or a "no", the recovery goes on with the others."""
        tasks = {task["vmid"]: task for task in answer["guests"]}
        _heading("Bring back the other guests")
        for order in answer["orders"]:
            self._offered.add(order["vmid"])
            without = ", ".join(order["without"])
            warning = f" It starts without the data of {without}." if without else ""
            click.echo(guests.task_line(tasks[order["vmid"]]) + warning, err=True)
        question = "Bring these guests back?"
        if not self.asks:
            self._confirm(question)
        elif not click.confirm(question, err=True):
            return
        self._try_orders(answer["orders"])

    def _try_orders(self, orders: Sequence[views.RecommendedOrderView]) -> None:
        """Run the orders for guests. A refusal or failure is only printed, but a cancellation is raised."""
        started = None
        try:
            self._follow(
                started := self.client.post(
                    f"{self.path}/guests", {"guests": orders}, returns=views.OperationView
                )
            )
        except Failed as error:
            if (
                started
                and self.client.get(f"/api/operations/{started['id']}", returns=views.OperationView)[
                    "outcome"
                ]
                != "failed"
            ):
                raise
            error.show()

    def _return_guests(self, answer: views.NextStepView) -> None:
        _heading("3. Return the guests")
        planned = [guest for guest in answer["failback"]["guests"] if guest["vmid"] in answer["returning"]]
        click.echo(failback.plan_lines(planned), err=True)
        self._confirm("Return these guests?")
        self._follow(
            self.client.post(
                f"{self.path}/return", {"guests": answer["returning"]}, returns=views.OperationView
            )
        )

    def _repair(self, _answer: views.NextStepView) -> None:
        _heading("Finish what has stopped")
        unfinished = self.client.get(f"{self.path}/leftovers", returns=views.LeftoverList)
        click.echo("\n".join(step["message"] for step in unfinished["leftovers"]), err=True)
        self._confirm("Repeat these steps?")
        self._follow(self.client.post(f"{self.path}/repair", {}, returns=views.OperationView))

    def _conclude(self, answer: views.NextStepView) -> None:
        """Print the result. Raises `Failed` if a guest is not back, and else `Unfinished` if a step is.

        A loss that was known beforehand is no error, but has the same exit code.
        """
        plan = answer["failback"]
        tasks = answer["guests"]
        if plan["volumes"]:
            advice = f"To use or discard them: provd host volumes {self.name}"
            click.echo(f"{self.name} keeps old volumes of rescued guests. {advice}", err=True)
        lost = [task for task in tasks if task["fate"] == "lost" and task["vmid"] not in self._promised]
        if unexplained := [task for task in tasks if task not in lost or not self._is_explained(task)]:
            guests.print_tasks({"guests": unexplained, "offline": False, "busy": None}, self.name, "table")
        if plan["guests"]:
            click.echo(failback.plan_lines(plan["guests"]))
        if self._moved:
            click.echo(
                f"provd does not return guests that HA or you have moved: {', '.join(self._moved.values())}. "
                "They follow their HA rules. To move one, press Migrate in Proxmox VE."
            )
        forecast = self.client.get("/api/recovery/forecast", returns=views.RecoveryForecastView)
        expendable = {mark["vmid"] for mark in forecast["expendable"] if not mark["key"]}
        needed = [task for task in tasks if task["fate"] != "lost" or task["vmid"] not in expendable]
        missing = ", ".join(dict.fromkeys([*map(guest_label, needed), *map(guest_label, plan["guests"])]))
        if plan["guests"] or any(task not in lost for task in needed):
            raise Failed(f"{self.name} is online, but without {missing}. The lines above say why.")
        if needed:
            vmids = " --dismiss ".join(str(task["vmid"]) for task in needed)
            is_as_planned = all(task["vmid"] in self._explained for task in needed)
            result = "is back, with all guests that could be saved" if is_as_planned else "is online"
            click.echo(f"{self.name} {result}. Lost: {missing}.")
            click.echo(f"To accept that: provd host guests {self.name} --dismiss {vmids}")
        if answer["has_unfinished_steps"]:
            unfinished = self.client.get(f"{self.path}/leftovers", returns=views.LeftoverList)["leftovers"]
            click.echo("\n".join(step["message"] for step in unfinished), err=True)
            if answer.get("unfinished_replication") != "copying":
                raise (Failed if needed else Unfinished)(
                    f"{self.name} is online, but not finished. See: provd host unfinished {self.name}"
                )
        if needed:
            raise click.exceptions.Exit(Failed.exit_code)
        if tasks:
            click.echo(f"{self.name} is online. The guests that are lost were marked as expendable.")
        else:
            click.echo(answer["message"])


def _about_the_node(report: views.ReplacementView, request: Json) -> list[views.PlanChoiceView]:
    """Return the consents that the request lacks, without those to untested parts."""
    return [consent for consent in open_consents(report, request) if not consent["item"]]


def _only_data(unsaved: Sequence[views.GuestFateView]) -> str:
    """Return the sentences that name the volumes which only the old system has, and what comes back."""
    volumes = (f"{', '.join(guest['only_on_old_system'])} of {guest_label(guest)}" for guest in unsaved)
    text = f"provd knows of no backup or replica of this data in the old system: {'; '.join(volumes)}."
    if partly_saved := [guest_label(guest) for guest in unsaved if guest["partly_saved"]]:
        text += f" The rest of {' and '.join(partly_saved)} comes back."
    return text


def _heading(text: str) -> None:
    click.secho(f"\n{text}", bold=True, err=True)
