"""`provd host recover`: runs the operations that lead from a dead node to all its guests at home."""

import click
from attrs import define, field

from provd.cli.client import Client, Json, chosen_fields
from provd.cli.confirmation import verbose_option
from provd.cli.consents import (
    all_nodes_option,
    ask_consents,
    lower_votes_option,
    missing_options,
    old_system_option,
    open_consents,
    to_go_on,
)
from provd.cli.errors import Blocked, Failed
from provd.cli.follow import check_outcome
from provd.cli.operations import finish
from provd.cli.output import can_ask, choose, confirm, host_argument, operation_options, print_checks
from provd.cli.provisioning.manual_install import ask_installed_address, fingerprint_option
from provd.cli.provisioning.new_machine import choose_discovered
from provd.cli.provisioning.restore_preview import untested_option
from provd.cli.recovery import failback, guest_choices, guests, replace, rescue
from provd.cli.words import guest_label, title_of
from provd.domain.guests.recovery_options import DISKS_LEFT
from provd.system import clock

RESET_SECONDS = 240
"""How long a node may take to answer again after HA has reset it."""
POLL_SECONDS = 10
HA_RESET = "If the other nodes have HA services and have lost quorum, HA has probably reset them."
STEP_KINDS = ("guests", "replacement", "rejoin", "homecoming", "repair")
"""The kinds of the operations that a recovery starts."""
WAYS = {
    "disk": "The same machine with a new system disk, by PXE boot",
    "machine": "Another machine, by PXE boot",
    "stick": "I install Proxmox VE from a USB stick",
    "later": "Not now, or I have repaired it and it runs again",
}


@click.command()
@host_argument
@old_system_option
@all_nodes_option
@lower_votes_option
@click.option(
    "--accept-missing",
    is_flag=True,
    help="With --yes, also rescue or start guests without a disk, a device, or data that their backup lacks. "
    "Also replace the node although only its old system has a part of a guest's data.",
)
@click.option(
    "--abandon-guest",
    "abandoned",
    type=int,
    multiple=True,
    metavar="VMID",
    help="With --yes, replace the node although only its old system has this guest's data. Can be repeated.",
)
@rescue.discard_option
@untested_option
@click.option(
    "--new-root-password", is_flag=True, help="Root gets the password for new hosts, not its old one."
)
@replace.mac_option
@replace.onto_option
@fingerprint_option
@replace.new_system_password_option
@verbose_option
@operation_options
@click.pass_obj
def recover(
    client: Client,
    /,
    host: str,
    accept_missing: bool,
    abandoned: tuple[int, ...],
    discard_old_data: bool,
    new_root_password: bool,
    mac: str | None,
    onto: str | None,
    fingerprint: str | None,
    password: str | None,
    verbose: bool,
    dry_run: bool,
    waits: bool,
    yes: bool,
    **consents: object,
) -> None:
    """Bring a dead node and all its guests back.

    It runs the guests on the other nodes, installs the node on a new disk or machine, restores the other
    guests, and returns them all. It shows each plan and asks first. You can stop between two steps: the same
    command goes on with the next one.

    The replacement locks the old system out of the cluster. With --yes, it stops before that with exit code 3
    if only the old system has the data of a guest that is not expendable.

    In a script, it starts only the next step, or all of them with --wait. The exit code is 1 if a guest still
    waits for a restore or a return at the end, unless it is lost and marked as expendable. Guests that HA has
    moved stay where they are. If the node was only off, it starts its guests by their own "Start at boot".
    """
    replace.check_way(onto, fingerprint, for_pxe=mac is not None)
    found = client.host(host)
    Recovery(
        client=client,
        name=found["hostname"],
        path=f"/api/hosts/{found['id']}",
        consents=chosen_fields(consents),
        accept_missing=accept_missing,
        abandoned=abandoned,
        discards_old_data=discard_old_data,
        keeps_password=not new_root_password,
        mac=mac,
        onto=onto,
        fingerprint=fingerprint,
        password=password,
        verbose=verbose,
        dry_run=dry_run,
        waits=waits or can_ask(yes),
        yes=yes,
    ).run()


@define(kw_only=True)
class Recovery:
    """One run of `provd host recover`. The daemon checks each operation, as if its own command started it."""

    client: Client
    name: str
    path: str
    consents: Json
    """The request fields of the confirmations that the owner has given."""
    accept_missing: bool
    abandoned: tuple[int, ...] = ()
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
    _is_removed: bool = field(init=False, default=False)
    """The cluster no longer lists the node, so a repair cannot bring its old system back."""
    _moved: dict[int, str] = field(init=False, factory=dict)
    """The guests that were on other nodes before the replacement, and that no return has brought back."""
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

    def run(self) -> None:
        """Run the steps that are left, in their order."""
        self._finish_begun()
        cluster = self._cluster()
        if not self._is_online(cluster):
            self._mention_way_back()
            self._down_since = self._outage_start()
            self._is_removed = bool(cluster["members"]) and not self._is_listed(cluster)
            self._require_consents(cluster)
            if self._rescue(cluster) and self.dry_run:
                click.echo(f"\nAfterwards, provd replaces {self.name} and returns its guests.")
                click.echo(self._replacement_warning(self._preview_replacement()))
                return
            if not self._replace():
                return
        while self._restore_guests():  # A server that has started can make more backups readable.
            pass
        self._return_guests()
        self._restore_guests()
        self._repair()
        self._conclude()

    def _mention_way_back(self) -> None:
        """Say so if the node is only away after a failed PXE boot, and so needs no recovery."""
        for step in self.client.get(f"{self.path}/leftovers")["leftovers"]:
            if step["step"] == "return_old_system":
                click.echo(f"{self.name} may not be dead. {step['message']}\n", err=True)

    def _follow(self, started: Json) -> None:
        """Wait for an operation, or end the command if it only starts the next step."""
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

    def _finish_begun(self) -> None:
        """Follow the operation that runs on the host, and retry the join of a replacement that has failed."""
        host = self.client.get(self.path)
        if host["operation_id"] is not None:
            running = self.client.get(f"/api/operations/{host['operation_id']}")
            if self.dry_run or not self.waits:
                raise Failed(f"{self.name} is busy with {title_of(running)}. To wait for it, add --wait")
            self._follow(running)
            return
        if not self.waits and not self.dry_run:
            self._report_failed_step(host)
        if host["retry_until"]:
            click.echo(f"{self.name} is installed, but has not joined the cluster.", err=True)
            self._confirm("Try the join again?")
            password = None if self.onto else self.password
            self._follow(self.client.post(f"{self.path}/rejoin", {"cluster_password": password}))

    def _report_failed_step(self, host: Json) -> None:
        """Raise `Failed` if the step that an earlier run has started, and not waited for, has failed."""
        for last in self.client.get("/api/operations", host_id=host["id"], limit=1)["operations"]:
            if last["kind"] in STEP_KINDS and last["outcome"] == "failed" and self._still_matters(last, host):
                click.echo("The last step has failed. To try it again, add --wait.", err=True)
                check_outcome(last)

    def _still_matters(self, failed: Json, host: Json) -> bool:
        """Whether a failed step belongs to the current outage, or the node is back and work is left."""
        health = host["health"] or {}
        if not health.get("online"):
            return bool(failed["finished_at"] >= (health.get("since") or ""))
        is_unfinished = host["attention"] in ("failed", "leftovers")
        return bool(is_unfinished or self._tasks()["guests"] or self._return_plan()["guests"])

    def _cluster(self) -> Json:
        """Ask for the state of the cluster. Raises `Failed` if that is unknown, or the host is no node."""
        cluster: Json = self.client.post("/api/cluster")
        host = self.client.get(self.path)
        known = {node["name"].lower() for node in (*cluster["members"], *cluster["remembered"])}
        if self.name.lower() not in known and host["health"] is None and host["state"] == "registered":
            raise Failed(f"{self.name} is no node. To make it one: provd host install {self.name}")
        if cluster.get("frozen"):
            raise Failed("provd cannot tell which nodes are online. To see why: provd cluster check")
        return cluster

    def _is_listed(self, cluster: Json) -> bool:
        return any(node["name"].lower() == self.name.lower() for node in cluster["members"])

    def _is_online(self, cluster: Json) -> bool:
        return any(node["online"] for node in cluster["members"] if node["name"].lower() == self.name.lower())

    def _outage_start(self) -> tuple[str | None, ...]:
        """Return since when the node is out of the cluster, and since when it does not answer at all."""
        health = self.client.get(self.path)["health"] or {}
        return health.get("since"), health.get("silent_since")

    def _was_back(self) -> bool:
        """Whether the node has answered since the last look, which ends the owner's confirmations."""
        before, self._down_since = self._down_since, self._outage_start()
        return any(old not in (None, new) for old, new in zip(before, self._down_since, strict=True))

    def _require_consents(self, cluster: Json) -> None:
        """In a script, raise one `Blocked` that names the confirmations of all steps that are missing."""
        if self.asks or self.dry_run:
            return
        report = self._preview_replacement()
        if open_consents(report, self.consents) or not self.yes:
            options = missing_options(report, self.consents) + ["--yes"] * (not self.yes)
            checks = {consent.check for consent in open_consents(report, self.consents)}
            reset = f" {HA_RESET} Then try again in three minutes." * _may_be_reset(cluster)
            raise Blocked(
                f"The recovery of {self.name} needs your confirmation.{reset}\n"
                f"{self._replacement_warning(report)}{to_go_on(options)}",
                [check for check in report["checks"] if check["name"] in checks],
            )

    def _preview_replacement(self) -> Json:
        return replace.check_replacement(self.client, f"{self.path}/replace", self.consents)

    def _expendable_marks(self) -> list[Json]:
        marks: list[Json] = self.client.get("/api/recovery/forecast")["expendable"]
        return marks

    def _stranded(self, report: Json) -> list[Json]:
        """Return the guests whose data the replacement would leave in the old system, without consent."""
        if self._is_removed or not report["guests"]:
            return []
        found = guest_choices.stranded(report, self._expendable_marks(), accepts_missing=self.accept_missing)
        return [guest for guest in found if guest["vmid"] not in self.abandoned]

    def _replacement_warning(self, report: Json) -> str:
        """Return what the replacement makes final, and the guests for which --yes does not confirm it."""
        limit = "must then stay off the network" if report.get("standalone") else "cannot rejoin"
        warning = f"The replacement {replace.lockout(report)}. A repaired old system {limit}."
        if stranded := self._stranded(report):
            warning += f" {_only_data(stranded)} So --yes stops before the replacement."
        return warning

    def _warn_of_stranded(self, report: Json) -> None:
        """Name the guests that the replacement would strand. Raises `Blocked` if no question follows."""
        if not (stranded := self._stranded(report)):
            return
        advice = (
            f"If you can repair {self.name}, start it instead, and run `provd host recover {self.name}`. "
            "Otherwise keep its disks."
        )
        if not self.asks:
            options = (f"--abandon-guest {guest['vmid']}" for guest in stranded)
            raise Blocked(f"{self._replacement_warning(report)} {advice}{to_go_on(options)}")
        click.secho(f"Warning: {_only_data(stranded)} {advice}", fg="yellow", err=True)

    def _wait_for_other_node(self, cluster: Json) -> Json:
        """Ask whether all nodes are off, and otherwise wait for one. Returns the state of the cluster."""
        question = f"No node answers. {HA_RESET}\nAre all old nodes off, and do they stay off?"
        if click.confirm(question, err=True):
            self.consents["all_nodes_are_off"] = True
            return cluster
        click.echo("Waiting for another node to answer…", err=True)
        for _ in range(RESET_SECONDS // POLL_SECONDS):
            if (cluster := self._cluster())["members"]:
                return cluster
            clock.sleep(POLL_SECONDS)
        raise Failed("No node answers. Start one, and run this command again")

    def _rescue(self, cluster: Json) -> bool:
        """Run the guests on the other nodes, as far as possible. Returns whether any can run there."""
        if self.asks and _may_be_reset(cluster) and "all_nodes_are_off" not in self.consents:
            cluster = self._wait_for_other_node(cluster)
        if not self._is_listed(cluster) or self._is_online(cluster) or self._is_moving():
            return False
        path, accepts = f"{self.path}/rescue", self._accepts_missing
        body: Json = {
            key: True for key in ("old_system_is_off", "lower_expected_votes") if key in self.consents
        }
        if self.discards_old_data:
            body["discard_old_data"] = True
        plan, asked = rescue.plan_rescue(self.client, path, body, asks=self.asks or self.dry_run)
        has_work = bool(rescue.with_verdict(plan, "comes", "needs_consent") or plan["needs_lower_votes"])
        if plan["verdict"] == "blocked" and (self.asks or self.onto or not has_work):
            # What answers may be the new system from a USB stick. The replacement has its own checks.
            if has_work:
                print_checks(
                    [check for check in plan["checks"] if check["result"] != "ok"], plan["message"], err=True
                )
            return False
        _heading("1. Get the guests running")
        if lossy := [
            guest["vmid"] for guest in rescue.with_verdict(plan, "needs_consent") if self._waits(guest)
        ]:
            plan = self.client.post(path, body | asked | {"leave_out": lossy}, dry_run="true")
        left = [guest for guest in plan["guests"] if guest["verdict"] != "done"]
        rescue.print_guests({"guests": left}, self.verbose, err=not self.dry_run)
        self._explained = {guest["vmid"] for guest in rescue.with_verdict(plan, "cannot_come")}
        rescue.require_possible(plan, body | asked, self.verbose)
        if self.dry_run:
            return bool(plan["confirmation"]["guests"] or plan["needs_lower_votes"])
        try:
            if started := rescue.start_rescue(self.client, path, plan, asked, accepts=accepts, yes=self.yes):
                self.consents |= asked
                self._follow(started)
        except (click.Abort, Failed):
            click.echo(f"For a new plan, run `provd host recover {self.name}` again.", err=True)
            click.echo(f"To go on without a rescue: provd host replace {self.name}", err=True)
            raise
        return started is not None

    def _is_moving(self) -> bool:
        """Whether the node is off for a move, so that its guests have migrated or were backed up."""
        return self.client.get(f"{self.path}/move")["off_at"] is not None

    def _waits(self, guest: Json) -> bool:
        """Whether a guest that a rescue could only take with losses waits for its node instead."""
        if self.accept_missing or not self.asks:
            return self.yes and not self.accept_missing
        losses = "; ".join(f"{loss['key']}: {loss['reason']}" for loss in guest["losses"])
        question = (
            f"{guest_label(guest)} can only run elsewhere without {losses or 'some of its data'}. "
            "Rescue it anyway?"
        )
        return not click.confirm(question, err=True)

    def _replace(self) -> bool:
        """Install the node again, with the guests that have a backup. Returns whether it is online then."""
        _heading("2. Bring the node back")
        is_wanted = not self.asks or bool(self.mac or self.onto) or self._ask_way()
        if self._is_online(self._cluster()):
            click.echo(f"{self.name} is online again, and needs no replacement.", err=True)
            return True
        if not is_wanted:
            click.echo(
                f"When it is repaired, or you have a new disk: provd host recover {self.name}", err=True
            )
            return False
        if self._was_back():
            self.consents = chosen_fields({"accept_untested": self.consents.get("accept_untested")})
        path = f"{self.path}/replace"
        body = self.consents | chosen_fields({"mac": self.mac})
        body |= replace.login_fields(self.client, self.name, self.onto, self.fingerprint, self.password)
        report = replace.check_replacement(self.client, path, body)
        if self.asks:
            body |= ask_consents(report, body)
        elif self.dry_run:
            body |= {consent.field: True for consent in open_consents(report, body)}
        body["restore_guests"] = guest_choices.restorable(report)
        if "root_password" in report:  # An older daemon refuses the fields.
            body |= {"keep_root_password": self.keeps_password, "start_as_before": True}
        report = replace.check_replacement(self.client, path, body)
        self._show_replacement(report, body)
        if self.dry_run:
            click.echo(self._replacement_warning(report))
            return False
        self._warn_of_stranded(report)
        replace.confirm_replacement(report, body, self.yes)
        if self._was_back():
            raise Blocked(f"{self.name} was online meanwhile. Switch it off, and run this command again.")
        if not self._is_moving():  # The replacement brings those back.
            away = (guest for guest in report["guests"] if guest["fate"] in ("recovered", "moved"))
            self._moved = {guest["vmid"]: guest_label(guest) for guest in away}
        self._follow(replace.start_replacement(self.client, path, report, body, force=False))
        return True

    def _show_replacement(self, report: Json, body: Json) -> None:
        """Print the plan of the replacement, without explaining a loss that the rescue has explained."""
        lost = {guest["vmid"] for guest in report["guests"] if guest_choices.is_lost(guest)}
        shown = [
            guest | {"message": "It is lost."}
            if guest["fate"] == "lost" and self._is_explained(guest)
            else guest
            for guest in report["guests"]
        ]
        replace.show_replacement(
            report | {"guests": shown}, body, force=False, verbose=self.verbose, with_plan=True
        )
        self._explained = lost
        self._promised = {guest["vmid"] for guest in report["guests"]} - lost

    def _is_explained(self, guest: Json) -> bool:
        """Whether a lost guest's message can be left out: this run has shown it, and no disk may be left."""
        return guest["vmid"] in self._explained and DISKS_LEFT not in guest["message"]

    def _ask_way(self) -> bool:
        """Ask how the node comes back, and for the machine if it is another. Returns False for "not now"."""
        way = choose(f"How does {self.name} come back?", WAYS)
        if way == "machine":
            self.mac = choose_discovered(self.client)
        elif way == "stick":
            self.onto = ask_installed_address(self.client, self.path)
        return way != "later"

    def _tasks(self) -> Json:
        """Look at the cluster, and return the guests of the node that need attention."""
        listed: Json = self.client.post(f"{self.path}/guests/check", {})
        return listed | {
            "guests": [task for task in listed["guests"] if not guest_choices.is_as_before(task)]
        }

    def _restore_guests(self) -> bool:
        """Start or restore the guests that are still down, each from its newest data. Returns whether it did.

        A guest whose old volume may be newer is left out. After a failure or a "no", the recovery goes on
        with the other guests.
        """
        if not (tasks := [task for task in self._tasks()["guests"] if task["vmid"] not in self._offered]):
            return False
        skipped = {volume["vmid"] for volume in self._return_plan()["volumes"]}
        chosen = guest_choices.orders_for(tasks, self.name, skipped, accepts_missing=self._accepts_missing)
        if not chosen:
            return False
        orders = [order for order, _ in chosen]
        self._offered |= {order["vmid"] for order in orders}
        _heading("Bring back the other guests")
        click.echo("\n".join(line for _, line in chosen), err=True)
        question = "Bring these guests back?"
        if not self.asks:
            self._confirm(question)
        elif not click.confirm(question, err=True):
            return False
        self._try_orders(orders)
        return True

    def _try_orders(self, orders: list[Json]) -> None:
        """Run the orders for guests. A refusal or failure is only printed, but a cancellation is raised."""
        started = None
        try:
            self._follow(started := self.client.post(f"{self.path}/guests", {"guests": orders}))
        except Failed as error:
            if started and self.client.get(f"/api/operations/{started['id']}")["outcome"] != "failed":
                raise
            error.show()

    def _return_plan(self) -> Json:
        plan: Json = self.client.post(f"{self.path}/return", {"guests": []}, dry_run="true")
        return plan

    def _return_guests(self) -> None:
        """Return the rescued guests that can return."""
        rescued = self._return_plan()["guests"]
        for guest in rescued:
            self._moved.pop(guest["vmid"], None)
        if returning := [guest for guest in rescued if guest["can_return"]]:
            _heading("3. Return the guests")
            click.echo(failback.plan_lines(returning), err=True)
            self._confirm("Return these guests?")
            vmids = [guest["vmid"] for guest in returning]
            self._follow(self.client.post(f"{self.path}/return", {"guests": vmids}))

    def _repair(self) -> None:
        """Repeat the unfinished steps of the node, unless one of its guests is still down."""
        unfinished = self.client.get(f"{self.path}/leftovers")
        is_possible = not unfinished["cannot_repair"] and not unfinished["in_maintenance"]
        if unfinished["leftovers"] and is_possible and not self._tasks()["guests"]:
            _heading("Finish what has stopped")
            click.echo("\n".join(step["message"] for step in unfinished["leftovers"]), err=True)
            self._confirm("Repeat these steps?")
            self._follow(self.client.post(f"{self.path}/repair", {}))

    def _conclude(self) -> None:
        """Look at the result and print it. Raises `Failed` if the node or a guest is not back.

        A loss that was known beforehand is no error, but has the same exit code.
        """
        cluster = self._cluster()
        if not self._is_online(cluster) or not (cluster["quorate"] or cluster.get("standalone")):
            raise Failed(
                f"{self.name} is not online in a cluster with quorum. To see why: provd cluster check"
            )
        attention = self.client.get(self.path)["attention"]
        if attention == "failed":
            raise Failed(
                f"{self.name} is online, but its last operation did not finish. If it works, run "
                f"`provd host repair {self.name} --mark-ready`, and then `provd host recover {self.name}`."
            )
        plan, tasks = self._return_plan(), self._tasks()
        if plan["volumes"]:
            advice = f"To use or discard them: provd host volumes {self.name}"
            click.echo(f"{self.name} keeps old volumes of rescued guests. {advice}", err=True)
        lost = [
            task for task in tasks["guests"] if task["fate"] == "lost" and task["vmid"] not in self._promised
        ]
        if unexplained := [
            task for task in tasks["guests"] if task not in lost or not self._is_explained(task)
        ]:
            guests.print_tasks(tasks | {"guests": unexplained}, self.name, "table")
        if any(guest_choices.is_elsewhere(task, self.name) for task in tasks["guests"]):
            click.echo(
                f"Before you start a guest on another node, make sure that {self.name} does not run it."
            )
        if plan["guests"]:
            click.echo(failback.plan_lines(plan["guests"]))
        if self._moved:
            click.echo(
                f"provd does not return guests that HA or you have moved: {', '.join(self._moved.values())}. "
                "They follow their HA rules. To move one, press Migrate in Proxmox VE."
            )
        expendable = {mark["vmid"] for mark in self._expendable_marks() if not mark["key"]}
        needed = [
            task for task in tasks["guests"] if task["fate"] != "lost" or task["vmid"] not in expendable
        ]
        missing = ", ".join(dict.fromkeys(map(guest_label, (*needed, *plan["guests"]))))
        if plan["guests"] or any(task not in lost for task in needed):
            raise Failed(f"{self.name} is online, but without {missing}. The lines above say why.")
        if needed:
            vmids = " --dismiss ".join(str(task["vmid"]) for task in needed)
            is_as_planned = all(task["vmid"] in self._explained for task in needed)
            result = "is back, with all guests that could be saved" if is_as_planned else "is online"
            click.echo(f"{self.name} {result}. Lost: {missing}.")
            click.echo(f"To accept that: provd host guests {self.name} --dismiss {vmids}")
        if attention == "leftovers":
            raise Failed(f"{self.name} is online, but not finished. See: provd host unfinished {self.name}")
        if needed:
            raise click.exceptions.Exit(Failed.exit_code)
        if tasks["guests"]:
            click.echo(f"{self.name} is online. The guests that are lost were marked as expendable.")
        else:
            click.echo(f"{self.name} is online, and none of its guests waits for a restore or a return.")


def _only_data(stranded: list[Json]) -> str:
    """Return the sentences that name the volumes which only the old system has, and what comes back."""
    volumes = (f"{', '.join(guest['only_on_old_system'])} of {guest_label(guest)}" for guest in stranded)
    text = f"provd knows of no backup or replica of this data in the old system: {'; '.join(volumes)}."
    if partly_saved := [guest_label(guest) for guest in stranded if guest["partly_saved"]]:
        text += f" The rest of {' and '.join(partly_saved)} comes back."
    return text


def _may_be_reset(cluster: Json) -> bool:
    """Whether no node of several answers, as for a few minutes after HA has reset the survivors."""
    return not cluster["members"] and len(cluster["remembered"]) > 1


def _heading(text: str) -> None:
    click.secho(f"\n{text}", bold=True, err=True)
