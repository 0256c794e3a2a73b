// The dialogs for updates, restarts, rehearsals, maintenance and moves.

import { post } from "../common/api.js";
import { wireChecked } from "../common/checked.js";
import { timeWindow } from "../common/clock.js";
import { selected, wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

const watch = ({ id }) => location.assign(`/ops/${id}`);
const guests = (fields) => ({ restart_guests: Boolean(fields.restart_guests) });
const restart = (fields) => ({ ...guests(fields), shut_down_guests: Boolean(fields.shut_down_guests) });
const update = (fields) => ({ ...restart(fields), restart_hosts: Boolean(fields.restart_hosts) });
const move = (fields) => ({
  ...guests(fields),
  back_up_guests: Boolean(fields.back_up_guests),
  backup_storage: fields.back_up_guests ? fields.backup_storage.trim() : "",
  leave_behind: Boolean(fields.leave_behind),
});

export function wireHostUpdates(id) {
  wireChecked("update", `/api/hosts/${id}/update`, update, watch);
  wireChecked("restart", `/api/hosts/${id}/restart`, restart, watch);
  wireChecked("rehearse", `/api/hosts/${id}/rehearse`, restart, watch);
  wireChecked("unpin", `/api/hosts/${id}/restart`, (fields) => ({ ...restart(fields), unpin_kernel: true }), watch);
  wireChecked("maintenance", `/api/hosts/${id}/maintenance`, guests, watch);
  wireChecked("move", `/api/hosts/${id}/move`, move, watch, "input");
}

export function wireClusterUpdates() {
  for (const [name, choices] of Object.entries({ update, restart })) {
    const request = (fields) => ({
      ...choices(fields),
      hosts: selected(fields, "host-").map(Number),
      ...timeWindow(fields),
    });
    wireChecked(name, `/api/cluster/${name}`, request, () => {
      byId(`${name}-dialog`).close();
      refresh();
    });
  }
  wireForm("refresh-updates-form", async () => {
    await post("/api/cluster/updates", {});
    refresh();
  });
}
