"""Follows each step that a refusal offers, in each order, until the operation may start."""

import re
from itertools import combinations

import pytest
from attrs import evolve

from package.provisioning.preflight.advised_lab import REPLACEMENT, Lab
from provd.cluster.ok_to_stop.facts import Purpose
from provd.domain.text.channels import Channel, in_words_of
from provd.proxmox.read.cluster.fencing import Fencing

OWNER = "The rest is work on hardware, or outside of this operation."
PVE2 = frozenset({"pve2"})
PVE3 = frozenset({"pve3"})
TROUBLES = [
    *({"guest": kind, "ha": ha} for kind in ("vm", "container", "tied") for ha in (None, Fencing.ARMED)),
    {"guest": "vm", "stopped": True},
    {"guest": "vm", "ha": Fencing.ARMED, "pinned": True},
    *({"guest": "vm", "ha": fencing} for fencing in (Fencing.ALWAYS_ARMED, Fencing.DISARMED)),
    {"key": False},
]
WIPE = {"options": frozenset({"--erase"})}
WITH_OTHERS = [
    *({"job": "to", "disabled": disabled} for disabled in (False, True)),
    *({"guest": "vm", "job": "from", "disabled": disabled} for disabled in (False, True)),
    *({state: names} for state in ("off", "dead") for names in (PVE2, PVE3)),
    {"maintenance": True},
]
TWO_AWAY = [{"off": PVE2 | PVE3}, {"dead": PVE2 | PVE3}]


def written(lab, needs=(), **changes):
    """A change in /etc/pve needs quorum, and the nodes that carry it out."""
    return lab.cluster.quorate and lab.is_up(*needs) and evolve(lab, **changes)


def option(*purposes):
    def add(lab, said):
        assert lab.purpose in purposes, f"{lab.purpose} has no option {said[1]}"
        return evolve(lab, options=lab.options | {said[1]})

    return add


def start(lab, said):
    names = {"pve3"} if "Start it" in said[0] else set(re.findall(r"pve\d", said[0])) or lab.off
    return lab.off & names and evolve(lab, off=lab.off - names)


def migrate(lab, said):
    is_replicated = lab.job == "from"
    targets = [
        target for target in lab.facts.targets if not is_replicated or (target == "pve2" and not lab.disabled)
    ]
    is_free = targets and lab.guest != "tied" and not lab.pinned
    return is_free and written(lab, PVE3, guest="", job=lab.job and "to")


def untie(lab, said):
    """The message names the cause."""
    if lab.guest == "tied":
        return written(lab, guest="vm")
    return written(lab, job="", disabled=False) if lab.job == "from" else None


def drop_copy(lab, said):
    assert not lab.disabled or "newer data" in said.string, "it does not name the protected volume"
    if said[1] == "enable":
        return written(lab, disabled=False)
    assert "deletes their replicas" in said.string
    return written(lab, PVE2 | PVE3, job="", disabled=False)


def replace(lab, said):
    """The replacement of another node is an operation of its own, after which this one goes on."""
    if "pve3" in lab.dead:
        return evolve(lab, purpose=REPLACEMENT)
    return lab.dead and not lab.off and evolve(lab, dead=frozenset())


def connect(lab, said):
    """Without quorum, it first asks to start the other nodes, or to lower the expected votes."""
    return written(lab, key=True) or evolve(lab, key=True, off=frozenset(), lowered=bool(lab.dead))


def lower_votes(lab, said):
    assert "HA may" in said.string
    return not lab.qdevice and not lab.off and evolve(lab, lowered=True)


def remove_dead(lab, said):
    """A removal needs quorum, and ends the lowered votes."""
    assert all(cost in said[0] for cost in ("never start", "HA may", "HA resets"))
    if "pve2" in lab.off:
        return None
    for command, value in re.findall(r"`(?:pvecm|corosync-quorumtool) (\S+) (\w+)`", said[0]):
        if command == "expected":
            lab = evolve(lab, lowered=not lab.qdevice and int(value) == lab.cluster.votes_without())
        elif command == "-v":
            lab = evolve(lab, lowered=int(value) >= lab.cluster.quorum)
        elif command == "qdevice":
            assert value == "remove"
            assert lab.cluster.offline == ()
            lab = written(lab, qdevice="", lowered=False)
        else:
            assert command == "delnode"
            assert value in lab.cluster.offline
            lab = written(lab, removed=lab.removed | {value}, lowered=False)
    assert lab.cluster.quorate
    return lab


STEPS = {
    r"If the votes cannot come back, read.*": remove_dead,
    r"`provd status`": lambda _lab, _: False,  # It only informs.
    r"`(--migrate-guests)`": option(Purpose.REBUILD),
    r"`(--restart-guests)`": option(Purpose.REBUILD, Purpose.RESTART, Purpose.MAINTENANCE),
    r"`(--shut-down-guests)`": option(Purpose.RESTART),
    r"`(--old-system-is-off|--lower-expected-votes)`": option(REPLACEMENT),
    r"without erasing its disks": lambda lab, _: evolve(lab, options=lab.options - {"--erase"}),
    r"`provd host move pve3`": lambda lab, _: lab.is_up("pve3") and OWNER,
    r"`(--back-up-guests)`. provd also saves": lambda lab, _: len(lab.cluster.nodes) == 1 and OWNER,
    r"`provd recovery check pve3`": lambda _lab, _: False,  # It only informs.
    r"Shut it down in Proxmox VE, which stops": lambda lab, _: len(lab.cluster.nodes) == 1 and OWNER,
    r"Rebuild it instead": lambda lab, _: evolve(lab, purpose=Purpose.REBUILD),
    r"is dead, replace it|replace a dead one|Replace a node that is dead": replace,
    r"`pvecm delnode NAME`": lambda lab, _: lab.dead and written(lab) and OWNER,
    r"Start (it|them|another node)|Bring [^.]*(pve\d|node)[^.]* back( until `pvecm status`)?": start,
    r"the QDevice back|Start corosync-qnetd": lambda lab, _: (
        lab.qdevice != "gone" and evolve(lab, qdevice="up")
    ),
    r"`pvecm qdevice remove`(.*`pvecm qdevice setup ADDRESS`)?": lambda lab, _: written(
        lab, PVE2 | PVE3, qdevice=""
    ),
    r"`pvecm expected 1` on": lower_votes,
    r"`provd cluster connect`": connect,
    r"`provd host maintenance pve2 off`|`ha-manager .* disable pve2`|end its HA maintenance": lambda lab, _: (
        lab.maintenance and written(lab, PVE2, maintenance=False)
    ),
    r"[Mm]igrate them|`ha-manager crm-command node-maintenance enable pve3`": migrate,
    r"Shut (them|their guests) down|that you shut down|stop the service": lambda lab, _: written(
        lab, PVE3, stopped=True
    ),
    r"remove the cause( as in `provd manual guests`)?": untie,
    r"Allow another node in the rule": lambda lab, _: written(lab, pinned=False),
    r"`ha-manager crm-command arm-ha`": lambda lab, _: written(lab, ha=Fencing.ARMED),
    r"`mv (\S+) (\S+)`.*without HA.*`mv \2 \1`": lambda lab, _: written(lab, ha=None, pinned=False),
    r"about three minutes": lambda lab, _: written(lab, guest=""),
    r"`pvesr (enable|delete) \S+`": drop_copy,
    r"recover them from their replicas": lambda lab, _: written(lab, PVE3) and OWNER,
    r"switch it off, then run `pvecm expected 1` and `pvecm delnode pve3`": lambda lab, _: OWNER,
    r"(To reinstall the only node|Erasing it|`provd host remove \S+ --cluster keep`).*": lambda lab, _: (
        len(lab.cluster.nodes) == 1 and OWNER
    ),
}
"""What each step makes of the lab. It is false if the step does not work there now."""


def next_labs(lab, check):
    unknown = advice = in_words_of(Channel.COMMAND, check.advice)
    for pattern, step in STEPS.items():
        for said in re.finditer(pattern, advice):
            unknown = unknown.replace(said[0], "")
            if after := step(lab, said):
                yield after
    assert "`" not in unknown, f"an unknown command: {unknown}"


def follow(lab, finished, way=()):
    if lab == OWNER or lab in finished:
        return
    refusal = lab.refusal()
    said = [f"{check.message} {check.advice}" for check in refusal]
    assert lab not in way, f"a circle: {said} in {lab}"
    following = [after for check in refusal for after in next_labs(lab, check)]
    assert following or not refusal, f"no step works: {said} in {lab}"
    for after in following:
        follow(after, finished, (*way, lab))
    finished.add(lab)


def labs(**shape):
    """With up to two troubles at once, and a node that answers."""
    possible = (
        TROUBLES
        + (WITH_OTHERS if shape["size"] > 1 else [])
        + ([WIPE] if shape["purpose"] is Purpose.REMOVAL else [])
    )
    if shape["size"] == 3:
        possible += TWO_AWAY
    for count in range(2 if shape["qdevice"] == "down" else 3):
        for chosen in combinations(possible, count):
            troubles = {key: value for trouble in reversed(chosen) for key, value in trouble.items()}
            lab = Lab(**shape, **troubles)
            if not lab.off & lab.dead and len(lab.off | lab.dead) < lab.size:
                yield lab


@pytest.mark.parametrize(("size", "qdevice"), [(1, ""), (2, ""), (2, "up"), (2, "down"), (3, "")])
@pytest.mark.parametrize("purpose", [*Purpose, REPLACEMENT])
def test_each_refusal_leads_on(purpose, size, qdevice):
    finished = set()
    for lab in labs(purpose=purpose, size=size, qdevice=qdevice):
        follow(lab, finished)
    assert any(lab.refusal() for lab in finished)


@pytest.mark.parametrize("lowered", [False, True])
@pytest.mark.parametrize("removed", [frozenset(), PVE2, PVE3])
def test_two_dead_nodes_can_be_replaced_wherever_the_owner_has_stopped(removed, lowered):
    finished = set()
    follow(Lab(purpose=REPLACEMENT, size=3, dead=PVE2 | PVE3, removed=removed, lowered=lowered), finished)
    assert {lab.removed >= PVE2 for lab in finished if not lab.refusal()} == {True}


@pytest.mark.parametrize("lowered", [False, True])
@pytest.mark.parametrize("removed", [frozenset(), PVE3])
@pytest.mark.parametrize(("qdevice", "ends"), [("gone", {""}), ("down", {"up", ""})])
def test_a_dead_node_can_be_replaced_without_its_qdevice(qdevice, ends, removed, lowered):
    first = Lab(purpose=REPLACEMENT, size=2, qdevice=qdevice, dead=PVE3, removed=removed, lowered=lowered)
    assert any(check.advice.startswith("Bring the QDevice back.") for check in first.refusal())
    finished = set()
    follow(first, finished)
    assert {lab.qdevice for lab in finished if not lab.refusal()} == ends
