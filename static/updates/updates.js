// The page Updates.

import "../cluster/rollout.js";
import "./repository.js";
import "./schedule.js";
import { wireClusterUpdates } from "../cluster/updates.js";
import { byId } from "../common/view.js";

wireClusterUpdates();

// The link to the last update also unfolds the packages of its first node.
byId("main").addEventListener("click", ({ target }) => {
  if (!target.matches("#last-update a")) return;
  const run = byId(target.hash.slice(1));
  for (const fold of [run, run.querySelector("details")]) if (fold) fold.open = true;
});
