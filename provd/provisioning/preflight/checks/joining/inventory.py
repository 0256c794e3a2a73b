"""Whether the host will be registered in the inventory, and with which requests."""

from provd.config.inventory import placeholders_in
from provd.domain.checks import Check, ok, warning
from provd.inventory.requests import preview, values_of
from provd.provisioning.preflight.facts import RebuildFacts

NAME = "inventory"


def inventory(facts: RebuildFacts) -> Check | None:
    """Warn if the host cannot be registered in the inventory. Otherwise show the requests."""
    section = facts.inventory
    if not section.base_url:
        return None
    if not section.accepts(facts.host.server_type):
        return warning(
            NAME,
            f"{facts.name} will not be registered in the inventory, because its type "
            f"{facts.host.server_type} is not mapped.",
            f"mapped: {', '.join(sorted(section.server_type_map)) or 'none'}",
            "Add the type to infrastructure.server_type_map and restart provd, or choose another one with "
            "`provd host edit HOST --type TYPE`.",
        )
    machine = facts.machine or facts.known_machine
    values = dict(values_of(section, facts.host, machine))
    if address := facts.host.options.address:
        values["ip"] = str(address.cidr.ip)
    # Only the installation tells these.
    unknown = {"ip": not values["ip"], "hardware_id": not facts.host.hardware_id, "serial": machine is None}
    lines = preview(section, {name: value for name, value in values.items() if not unknown.get(name)})
    requests = "; ".join(f"{key}: {line}" for key, line in lines.items() if key != "remove")
    message = f"provd registers {facts.name} in the inventory when it is ready."
    if section.create is None:
        return ok(NAME, message, requests)
    required = placeholders_in(section.create.path, section.find and [section.find.path, section.find.match])
    # A machine that was only registered by its UUID has not reported a serial number yet.
    if "serial" in required and machine is not None and machine.links and not values["serial"]:
        return warning(
            NAME,
            f"{facts.name} will not be registered in the inventory, because it has no serial number.",
            requests,
            "Use another placeholder than {serial} in the section infrastructure, and restart provd.",
        )
    return warning(NAME, message, requests)
