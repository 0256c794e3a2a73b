"""I7: a rebuild that has sent neither an answer file nor an order to erase has cost only a reboot."""

_UNANSWERED = """
    SELECT hostname, outcome IS NULL FROM operations AS rebuild
     WHERE kind = 'rebuild' AND answered_at IS NULL
       AND NOT EXISTS (SELECT 1 FROM activity WHERE operation_id = rebuild.id AND event = 'disks.erasing')
       AND id = (SELECT max(id) FROM operations
                  WHERE host_id = rebuild.host_id AND (kind, started_by) != ('repair', 'provd'))
"""
_LISTED = "SELECT step FROM leftovers JOIN hosts ON id = host_id WHERE hostname = ?"
_DISMISSED = "SELECT 1 FROM activity WHERE message LIKE '% dismissed an unfinished step%'"
_RETURN_GUESTS = {"return_guests", "bring_back_guests", "start_again"}


class WayBackRule:
    def __init__(self, rows):
        self._rows = rows
        self._nodes = {}
        self._guests = {}
        self._taken_offline = set()
        self._displaced = {}
        """The node and the status of each guest before a rebuild has moved or stopped it."""

    def removals(self, state, *, is_by_provd):
        """Note what a rebuild takes from its node, and object if that is its place in the cluster."""
        nodes = self._nodes
        self._nodes = {name: node.online for name, node in state.nodes.items()}
        guests = self._guests
        self._guests = {guest.vmid: (guest.node, guest.status) for guest in state.guests}
        changed = [vmid for vmid in guests if guests[vmid] != self._guests.get(vmid)]
        self._taken_offline -= {name for name in nodes if self._nodes.get(name, True)}
        for vmid in changed:
            if not is_by_provd or self._displaced.get(vmid) == self._guests.get(vmid):
                self._displaced.pop(vmid, None)
        if not is_by_provd or (nodes == self._nodes and not changed):
            return
        rebuilt = {name for name, is_active in self._rows(_UNANSWERED) if is_active}
        by_ha = {service.vmid for service in state.ha_resources if service.state != "ignored"}
        for name in (name for name in nodes if name.lower() in rebuilt):
            if name not in self._nodes:
                yield f"I7: {name} was removed from the cluster before its answer file"
            elif nodes[name] and not self._nodes[name]:
                self._taken_offline.add(name)
            for vmid in set(changed) - by_ha:
                if guests[vmid] == (name, "running"):
                    self._displaced.setdefault(vmid, guests[vmid])

    def unlisted(self):
        """Once no operation runs, the node and its guests are back, or provd lists their way back."""
        if not (self._taken_offline or self._displaced):
            return
        if self._rows("SELECT 1 FROM operations WHERE outcome IS NULL") or self._rows(_DISMISSED):
            return
        ended = {name for name, _ in self._rows(_UNANSWERED)}
        self._taken_offline = {name for name in self._taken_offline if name.lower() in ended}
        self._displaced = {vmid: home for vmid, home in self._displaced.items() if home[0].lower() in ended}
        for name in self._taken_offline:
            if "return_old_system" not in self._listed(name):
                yield f"I7: {name} stays offline, and provd lists no way back"
        for vmid, (name, _) in self._displaced.items():
            if not self._listed(name) & _RETURN_GUESTS:
                yield f"I7: guest {vmid} does not run on {name} again, and provd lists no way back"

    def _listed(self, node):
        return {step for (step,) in self._rows(_LISTED, node.lower())}
