// The dialog that edits a host.

import { say } from "../common/attempt.js";
import { addressOf, saveForm, wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

export function wireEdit(id) {
  let opened = {};
  byId("open-edit").addEventListener("click", () => { opened = Object.fromEntries(new FormData(byId("edit-form"))); });

  // Only changed fields are sent, so that what provd has learned does not become the owner's choice.
  wireForm("edit-form", async (fields) => {
    const changed = (name) => fields[name] !== opened[name];
    const request = {};
    for (const name of ["hostname", "mac", "server_type", "serial", "boot_mode"].filter(changed)) request[name] = fields[name];
    if (changed("disks")) request.disks = fields.disks.split("\n").map((line) => line.trim()).filter(Boolean);
    const address = addressOf(byId("edit-form"));
    if (["address.cidr", "address.gateway", "address.dns"].some(changed)) Object.assign(request, address ? { address } : { dhcp: Boolean(opened["address.cidr"]) });
    const { notes } = await saveForm("edit-form", "POST", `/api/hosts/${id}/edit`, request);
    byId("edit-dialog").close();
    await refresh();
    say(["Saved. Applies from the next installation.", ...notes].join(" "));
  });
}
