// The page of a dead node arrives with what provd has stored. This adds the current plan, which changes nothing.

import { Problem, call } from "../common/api.js";
import { merge } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";

// A plan reads the storages of all nodes, so not every event asks for a new one.
const CURRENT_FOR = 110_000;

export function wireOutage(id) {
  let last = {};

  async function plan() {
    const place = byId("outage-plan");
    const state = byId("outage")?.dataset.planFor;
    const isSame = place === last.place && state === last.state;
    if (isSame && (last.isRunning || Date.now() - last.at < CURRENT_FOR)) return;
    const mine = last = { place, state, at: Date.now(), isRunning: true };
    if (!place) return;
    if (!isSame) show("<div></div>", "Looking for the newest backups and replicas…");
    try {
      show(await call("POST", `/api/hosts/${id}/rescue?dry_run=true`, {}, { "X-Fragment": "rows" }), "");
    } catch (problem) {
      if (!(problem instanceof Problem)) throw problem;
      mine.at = 0;
      show("<div></div>", `provd could not look for the newest backups and replicas. ${problem.status ? problem.message : ""}`);
    } finally {
      mine.isRunning = false;
      // A page that does not change is not refreshed, so nothing else would end a failure or an obstacle.
      if (mine === last) byId("outage-retry").hidden = mine.at > 0 && !place.querySelector(".checks");
    }

    function show(html, words) {
      if (mine !== last) return;
      merge(place.firstElementChild ?? place.appendChild(document.createElement("div")), html);
      setText(byId("outage-told"), words);
    }
  }

  byId("main").addEventListener("refreshed", plan);
  byId("main").addEventListener("click", ({ target }) => {
    if (!target.closest("#outage-retry button") || last.isRunning) return;
    last = {};
    plan();
  });
  plan();
}
