// The dialog that edits a host.

import { post } from "../common/api.js";
import { say } from "../common/attempt.js";
import { wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

export function wireEdit(id) {
  let opened = {};
  byId("open-edit").addEventListener("click", () => { opened = Object.fromEntries(new FormData(byId("edit-form"))); });

  // Only changed fields are sent, so that they do not undo what somebody else has saved meanwhile.
  wireForm("edit-form", async (fields) => {
    const changed = (name) => fields[name] !== opened[name];
    const request = {};
    for (const name of ["hostname", "mac", "server_type", "serial", "boot_mode"].filter(changed)) request[name] = fields[name];
    if (changed("disks")) request.disks = fields.disks.split("\n").map((line) => line.trim()).filter(Boolean);
    const parts = ["cidr", "gateway", "dns"];
    const address = Object.fromEntries(parts.map((name) => [name, fields[`address.${name}`].trim()]));
    if (opened["address.cidr"] && !address.cidr) request.dhcp = true;
    else if (parts.some((name) => address[name] !== opened[`address.${name}`])) request.address = address;
    const { hostname, notes } = await post(`/api/hosts/${id}/edit`, request);
    // Dialogs that the page keeps have the old name.
    if (hostname !== opened.hostname) return location.reload();
    byId("edit-dialog").close();
    await refresh();
    say(["Saved. Applies from the next installation.", ...notes].join(" "));
  });
}
