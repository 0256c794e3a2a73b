// The page Updates.

import "../cluster/rollout.js";
import "./repository.js";
import "./schedule.js";
import { post } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

wireForm("refresh-updates-form", async () => {
  await post("/api/cluster/updates", {});
  refresh();
});

// The link to the last update also unfolds the packages of its first node.
byId("main").addEventListener("click", ({ target }) => {
  if (!target.matches("#last-update a")) return;
  const run = byId(target.hash.slice(1));
  for (const fold of [run, run.querySelector("details")]) if (fold) fold.open = true;
});
