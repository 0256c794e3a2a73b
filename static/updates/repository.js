// The dialog that switches nodes to the free repository.

import { call, get, post, Problem } from "../common/api.js";
import { selected, wireForm } from "../common/forms.js";
import { byId } from "../common/view.js";
import { refresh } from "../events/refresh.js";

const POLL_MS = 1000;

// Returns the operation when it has ended, or waits for the owner.
async function change(id) {
  const { options } = await get(`/api/hosts/${id}`);
  const profile = { ...options.profile, repositories: "no-subscription" };
  await call("PATCH", `/api/hosts/${id}`, { options: { ...options, profile } });
  let operation = await post(`/api/hosts/${id}/apply-profile?only_repository=true`, {});
  while (operation.active && !operation.paused) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    operation = await get(`/api/operations/${operation.id}`);
  }
  return operation;
}

// The first problem stops the rest.
wireForm("repository-form", async (fields) => {
  const ids = selected(fields, "host-");
  if (!ids.length) throw new Problem(0, "Select at least one node.");
  for (const id of ids) {
    const operation = await change(id);
    if (operation.outcome !== "done") return location.assign(`/ops/${operation.id}`);
  }
  await post("/api/cluster/updates", {});
  byId("repository-dialog")?.close();
  refresh();
});
