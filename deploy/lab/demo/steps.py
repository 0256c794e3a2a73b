"""Chooses the next step of the tour from the present state, so a visitor may do things in any order."""

from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.operations import Kind, kind_words

MORTAL = "pve3"


class Wish(StrEnum):
    """What only the simulator can do for a visitor."""

    DIE = "die"
    SET_UP = "set-up"
    BACK_UP = "back-up"


@frozen
class Step:
    text: str
    link: str = ""
    href: str = ""
    button: str = ""
    wish: str = ""
    guest_to_back_up: str = ""
    """On the page of the forecast, the bar also offers a backup of this guest."""

    def offers(self, wish: str) -> bool:
        return bool(self.guest_to_back_up) if wish == Wish.BACK_UP else wish == self.wish


@frozen(kw_only=True)
class Operation:
    id: int
    kind: str
    noun: str
    hostname: str
    outcome: str | None
    """None: it is active."""
    host_id: int | None = None


@frozen(kw_only=True)
class Facts:
    """Unless a field says otherwise, it is about `MORTAL`."""

    page: str
    """Empty: it is not a host of provd."""
    is_dead: bool = False
    is_missed: bool = False
    """provd shows it as offline."""
    down: tuple[str, ...] = ()
    """Its guests that do not run, and can come back."""
    gone: tuple[str, ...] = ()
    awaits_guests: bool = False
    operations: tuple[Operation, ...] = ()
    """Of all hosts, newest first."""
    rollout: str = ""
    """The kind of an unfinished one."""
    is_cluster_whole: bool = True
    has_updates: bool = False
    """On any node."""
    has_discovered: bool = False
    has_forecast: bool = True
    """With its first one, provd has also backed up the configuration, which a replacement needs."""
    without_backup_job: str = ""
    """The name of such a guest, on any node."""

    @property
    def is_idle(self) -> bool:
        """Whether all nodes are healthy, and no operation runs."""
        has_operation = any(operation.outcome is None for operation in self.operations)
        return self.is_cluster_whole and not (self.rollout or has_operation)


def next_step(facts: Facts) -> Step:
    active = [operation for operation in facts.operations if operation.outcome is None]
    if facts.page and facts.is_dead and all(host.hostname != MORTAL for host in active):
        return _while_dead(facts)
    if facts.rollout:
        page = "/updates" if facts.rollout == Kind.UPDATE else "/cluster"
        return Step(f"The {kind_words(facts.rollout)} of the cluster is not finished yet.", "Follow it", page)
    last = next(iter(active or facts.operations), None)
    if last and last.kind == Kind.INSPECTION and active:
        text = f"The demo boots {last.hostname} from the network for you."
        return Step(text, "Follow it", f"/hosts/{last.host_id}/add")
    if active:
        text = f"The {active[0].noun} of {active[0].hostname} is under way."
        return Step(text, "Follow it", f"/ops/{active[0].id}")
    if last and last.outcome != "done" and not facts.is_cluster_whole:
        text = f"The {last.noun} of {last.hostname} did not finish."
        return Step(text, "See what to do", f"/ops/{last.id}")
    if not facts.page:
        return Step(f"The tour needs {MORTAL}. Start a new demo to take it.")
    if not facts.is_cluster_whole:
        text = "The tour goes on when provd sees three or more nodes, all healthy."
        return Step(text, "Show the nodes", "/")
    if step := _after_death(facts):
        return step
    step = _suggestion(facts)
    return evolve(step, button=f"Let {MORTAL} die", wish=Wish.DIE) if facts.has_forecast else step


def _while_dead(facts: Facts) -> Step:
    if not facts.is_missed:
        return Step(f"The disk of {MORTAL} has died. provd is about to notice.")
    if facts.down:
        text = f"{MORTAL} is dead. Get {_names(facts.down)} running on the other nodes."
        text += f" provd has no backup of {_names(facts.gone)}." if facts.gone else ""
        return Step(text, "Rescue its guests", facts.page)
    text = f"All guests run again, except {_names(facts.gone)} with no backup. " if facts.gone else ""
    text += f"{MORTAL} now has a new, blank disk."
    return Step(text, f"Bring {MORTAL} back", f"{facts.page}#replace")


def _after_death(facts: Facts) -> Step | None:
    if facts.awaits_guests:
        return Step(f"{MORTAL} is back, with its configuration.", "Return the guests", f"{facts.page}#return")
    if facts.down:
        text = f"{MORTAL} is back. Get {_names(facts.down)} running."
        return Step(text, "Show the guests", f"{facts.page}#guest-tasks")
    if facts.gone:
        names = _names(facts.gone)
        text = f"Only {names} is lost, as the forecast said."
        return Step(text, button=f"Set {names} up again", wish=Wish.SET_UP)
    return None


def _suggestion(facts: Facts) -> Step:
    last = next(iter(facts.operations), None)
    if last and last.host_id and (last.kind, last.outcome) == (Kind.INSPECTION, "done"):
        text = f"provd has read the disks of {last.hostname}, and can install it now."
        return Step(text, "Install it", f"/hosts/{last.host_id}/add")
    done = {
        (operation.kind, operation.hostname) for operation in facts.operations if operation.outcome == "done"
    }
    if facts.has_discovered and not any(kind in (Kind.REBUILD, Kind.REPLACE) for kind, _ in done):
        return Step(
            "A new machine has booted by PXE. Install it, and it joins the cluster.", "Add it", "/add"
        )
    if (Kind.REPLACE, MORTAL) not in done:
        return Step("What would you lose if a node died tonight?", "See the forecast", "/recovery")
    if facts.has_updates:
        return Step("Next, update the cluster, one node at a time.", "See the updates", "/updates")
    if (Kind.REBUILD, MORTAL) not in done:
        text = "Next, reinstall a node while its guests keep running."
        return Step(text, f"Rebuild {MORTAL}", f"{facts.page}#rebuild")
    if facts.has_discovered:
        return Step("Another machine has booted by PXE.", "Add it", "/add")
    return Step("That was the tour.", "Install provd", "/manual/getting-started")


def _names(guests: tuple[str, ...]) -> str:
    return " and ".join(filter(None, (", ".join(guests[:-1]), guests[-1])))
