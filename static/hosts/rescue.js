// The dialog that rescues the guests of a dead member: provd plans again after each change.

import { Problem, fragment, post } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { merge } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";

function requestOf(form) {
  const data = new FormData(form);
  const request = { leave_out: [], guests: [] };
  for (const name of ["old_system_is_off", "lower_expected_votes", "discard_old_data"]) request[name] = data.has(name);
  for (const row of form.querySelectorAll("[data-vmid]")) {
    const vmid = Number(row.dataset.vmid);
    const [target, backup] = ["target", "backup"].map((name) => row.querySelector(`[name=${name}]`));
    const [overcommit, from_replica] = ["overcommit", "from_replica"].map((name) => row.querySelector(`[name=${name}]:checked`) !== null);
    const choice = { vmid, target: target?.value, backup: from_replica ? "" : backup?.value, from_replica, overcommit };
    if (row.querySelector("[name=comes]:not(:checked)")) request.leave_out.push(vmid);
    else if (choice.target || choice.backup || from_replica || overcommit) request.guests.push(choice);
  }
  return request;
}

// The button in a guest's row leaves out all others, except the servers that it needs.
function requestOfRow(button) {
  const targets = JSON.parse(button.dataset.targets);
  return {
    leave_out: JSON.parse(button.closest("[data-guests]").dataset.guests).filter((vmid) => !(vmid in targets)),
    guests: Object.entries(targets).map(([vmid, target]) => ({ vmid: Number(vmid), target })),
  };
}

export function wireRescue(id) {
  const path = `/api/hosts/${id}/rescue`;
  const form = () => byId("rescue-form");
  const blank = form().cloneNode(true);
  let plans = 0;
  let first = {};

  function withhold(message, verdict) {
    byId("rescue-go").disabled = true;
    byId("rescue-verdict").dataset.verdict = verdict;
    setText(byId("rescue-verdict"), message);
  }

  async function plan() {
    const mine = ++plans;
    withhold("Planning…", "");
    try {
      const request = form().querySelector("[data-vmid]") ? requestOf(form()) : { ...requestOf(form()), ...first };
      const html = await fragment("POST", `${path}?dry_run=true`, request);
      // Only the last plan counts, in whatever order they arrive.
      if (mine === plans) merge(form(), html);
    } catch (problem) {
      if (!(problem instanceof Problem)) throw problem;
      if (mine === plans) withhold(problem.message, "blocked");
    }
  }

  byId("main").addEventListener("click", ({ target }) => {
    const opens = target.closest("[data-opens=rescue-dialog]");
    if (opens) {
      // No choice and no consent outlasts the dialog.
      form().replaceWith(blank.cloneNode(true));
      byId("rescue-title").focus();
      first = opens.dataset.targets ? requestOfRow(opens) : {};
    }
    if (opens || target.closest("#rescue-again")) plan();
  });
  byId("rescue-dialog").addEventListener("change", plan);

  wireForm("rescue-form", async () => {
    const operation = await post(path, JSON.parse(form().dataset.confirmation));
    location.assign(`/ops/${operation.id}`);
  });
}
