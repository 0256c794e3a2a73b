// The guests of a dead or replaced member that need attention.

import { Problem, call, post } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

const path = () => `/api/hosts/${byId("guest-tasks").dataset.host}/guests`;

async function act(fields, button) {
  const { action, vmid, without, backup } = button.dataset;
  if (action === "check") {
    const { guests } = await post(`${path()}/check`, {});
    await refresh();
    if (!guests.length && byId("told")) byId("told").textContent = "No guest needs attention.";
  } else if (action === "dismiss") {
    await call("DELETE", `${path()}/${vmid}`);
    await refresh();
  } else {
    const order = { vmid: Number(vmid), action, backup, start: "start" in button.dataset, without: without.split(" ").filter(Boolean) };
    const operation = await post(path(), { guests: [order], old_system_is_off: "old_system_is_off" in fields });
    location.assign(`/ops/${operation.id}`);
  }
}

// If this fails, as for a viewer, the card still says how old it is.
async function checkListed() {
  try {
    await post(`${path()}/check?listed_only=true`, {});
    await refresh();
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
  }
}

export function wireGuestTasks() {
  wireForm("guest-tasks", act);
  if (byId("guest-tasks")?.hasAttribute("data-refresh")) checkListed();
}
