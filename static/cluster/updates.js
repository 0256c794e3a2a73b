// The dialogs for updates, restarts and maintenance. provd checks each choice, and only what has passed can be started.

import { Problem, fragment, post } from "../common/api.js";
import { selected, wireForm } from "../common/forms.js";
import { parse, refresh } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";

const watch = ({ id }) => location.assign(`/ops/${id}`);
const guests = (fields) => ({ restart_guests: Boolean(fields.restart_guests) });
const restart = (fields) => ({ ...guests(fields), shut_down_guests: Boolean(fields.shut_down_guests) });
const update = (fields) => ({ ...restart(fields), restart_hosts: Boolean(fields.restart_hosts) });

function wireChecked(name, path, requestOf, next) {
  let checks = 0;

  function show(message, result) {
    const passed = result?.dataset.blocked === "";
    setText(byId(`${name}-verdict`), message);
    byId(`${name}-verdict`).dataset.verdict = passed ? "ok" : result ? "blocked" : "";
    byId(`${name}-checks`).replaceChildren(...(result ? [result] : []));
    byId(`${name}-go`).disabled = !passed;
    byId(`${name}-go`).toggleAttribute("data-blocked", !passed);
  }

  async function check() {
    const mine = ++checks;
    show("Checking…");
    try {
      const request = requestOf(Object.fromEntries(new FormData(byId(`${name}-form`))));
      const result = parse(await fragment("POST", `${path}?dry_run=true`, request));
      // Only the last check counts, in whatever order they end.
      if (mine === checks) show(result.dataset.message, result);
    } catch (problem) {
      if (!(problem instanceof Problem)) throw problem;
      if (mine === checks) show(problem.message);
    }
  }

  const opens = `#open-${name}, #${name}-form [data-check-again]`;
  byId("main").addEventListener("click", ({ target }) => target.closest(opens) && check());
  byId("main").addEventListener("change", ({ target }) => target.matches(`#${name}-form [type=checkbox]`) && check());
  wireForm(`${name}-form`, async (fields) => next(await post(path, requestOf(fields))));
}

export function wireHostUpdates(id) {
  wireChecked("update", `/api/hosts/${id}/update`, update, watch);
  wireChecked("restart", `/api/hosts/${id}/restart`, restart, watch);
  wireChecked("maintenance", `/api/hosts/${id}/maintenance`, guests, watch);
}

export function wireClusterUpdates() {
  for (const [name, choices] of Object.entries({ update, restart })) {
    const request = (fields) => ({
      ...choices(fields),
      hosts: selected(fields, "host-").map(Number),
      window: fields.window.trim() || undefined,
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
