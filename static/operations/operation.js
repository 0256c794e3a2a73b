// The page of one operation.

import { post } from "../common/api.js";
import { selected, wireForm } from "../common/forms.js";
import { wireGuestTasks } from "../hosts/guest-tasks.js";
import { wireKeptMachines } from "../images/selftest.js";
import { wireLeftovers } from "./unfinished-steps.js";
import { announcement } from "./lines.js";
import { follow } from "../events/live.js";
import { Log } from "./log.js";
import { wireLogTools } from "./log-tools.js";
import { refresh } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";

const id = Number(byId("main").dataset.operation);
const ANNOUNCE = 1000;

// --- its log ---

const log = new Log(id, showCounts);

function showCounts() {
  const { loaded, total } = log;
  const words = `${total.toLocaleString("en")} ${total === 1 ? "line" : "lines"}`;
  setText(byId("loaded"), loaded < total ? `${loaded.toLocaleString("en")} of ${words}` : words);
  byId("load-all").hidden = log.complete;
  log.pane.toggleAttribute("data-none", log.shown === 0);
}

wireLogTools(log, showCounts);

// For screen readers: the important lines, at most once a second.
const unsaid = [];
function announce(line) {
  if (!unsaid.length) {
    setTimeout(() => {
      const words = announcement(unsaid.splice(0));
      if (words) setText(byId("announced"), words);
    }, ANNOUNCE);
  }
  unsaid.push(line);
}

follow(
  (activity) => {
    if (activity.operation_id !== id) return;
    log.add(activity);
    announce(activity);
  },
  () => log.catchUp().catch((problem) => console.warn(problem)),
);
document.addEventListener("visibilitychange", () => {
  if (!document.hidden) log.catchUp().catch((problem) => console.warn(problem));
});

// --- actions ---

wireLeftovers();
wireGuestTasks();
wireKeptMachines();
wireForm("cancel-form", async () => {
  await post(`/api/operations/${id}/cancel`, {});
  byId("cancel-dialog")?.close();
  await refresh();
});
wireForm("resume-form", async () => {
  await post(`/api/operations/${id}/resume`, {});
  await refresh();
});
for (const question of ["disks", "system-disks"]) {
  wireForm(`${question}-form`, async ({ hostname, ...fields }) => {
    const answered = (choice) => Object.keys(fields).filter((name) => name.startsWith("kept-") && fields[name] === choice)
      .map((name) => name.slice("kept-".length));
    const kept = question === "system-disks" ? { erase_too: answered("erase"), keep: answered("keep") } : {};
    await post(`/api/operations/${id}/${question}`, { hostname, disks: selected(fields, "disk-"), ...kept });
    await refresh();
  });
}
wireForm("password-form", async ({ cluster_password: password }) => {
  await post(`/api/operations/${id}/cluster-password`, { cluster_password: password });
  log.pane.focus();
  refresh();
});
