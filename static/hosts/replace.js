// The configuration backups of a node, and the dialog that replaces it: provd sends the form again after each change.

import { Problem, fragment, post } from "../common/api.js";
import { attempt, say } from "../common/attempt.js";
import { showPasswordProblem, wireForm } from "../common/forms.js";
import { merge, parse, refresh } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";
import { forgetOnto, loadSheet, onto, showLoginProblem, wireOnto } from "./manual-install.js";

// How often one check asks, if the recommended guests keep changing.
const ROUNDS = 3;

const byStick = () => byId("replace-stick").checked;
// provd decides for each request whether the confirmation of this rescue still counts.
const confirmingRescue = (form) => form.querySelector("[data-rescue]:checked")?.dataset.rescue;
const isRecommended = (box) => "recommended" in box.dataset;

function requestOf(form) {
  const data = new FormData(form);
  const text = (name) => data.get(name)?.trim() || undefined;
  const cards = [...data].filter(([name]) => name.startsWith("card-"));
  return {
    ...Object.fromEntries(["mac", "server_type", "serial", "restore"].map((name) => [name, text(name)])),
    cluster_password: data.get("cluster_password") || undefined,
    cards: cards.length ? Object.fromEntries(cards.filter(([, mac]) => mac.trim()).map(([name, mac]) => [name.slice(5), mac])) : undefined,
    disks: data.getAll("disks").join(" ").match(/[^\s,]+/g) ?? [],
    restore_guests: data.getAll("restore_guests").map(Number),
    accept_untested: data.getAll("accept_untested"),
    start_as_before: form.elements.start_as_before?.checked ?? true,
    keep_root_password: form.elements.keep_root_password?.checked,
    ...Object.fromEntries(["old_system_is_off", "all_nodes_are_off", "lower_expected_votes"].map((name) => [name, data.has(name)])),
    ...(confirmingRescue(form) && { old_system_is_off: undefined }),
    ...(byStick() && { onto: onto(), mac: undefined, serial: undefined, server_type: undefined, disks: [] }),
  };
}

export function wireReplace(id) {
  const dialog = byId("replace-dialog");
  const path = `/api/hosts/${id}/replace`;
  const form = () => byId("replace-form");
  const blank = form().cloneNode(true);
  let checks = 0;
  let hasOwnCards = false;
  let hasOwnWay = false;
  // By guest ID: whether to restore it, if the operator has decided that.
  const ownGuests = new Map();
  const isWanted = (box) => ownGuests.get(box.value) ?? isRecommended(box);

  function showWay() {
    hasOwnCards = false;
    forgetOnto();
    dialog.toggleAttribute("data-stick", byStick());
    if (byStick()) loadSheet(`/api/hosts/${id}/installer-sheet`);
  }

  // Returns the form with the results of the checks. provd proposes the cards again until the operator changes one,
  // and each guest about which the operator has not decided.
  async function checkedForm(request) {
    const cards = hasOwnCards ? request.cards : undefined;
    let guests = ownGuests.size ? request.restore_guests : undefined;
    for (let round = 0; round < ROUNDS; round++) {
      const html = await fragment("POST", `${path}?dry_run=true`, { ...request, cards, restore_guests: guests });
      const boxes = [...parse(html).querySelectorAll("[name=restore_guests]")];
      if (boxes.every((box) => box.checked === isWanted(box))) return html;
      guests = boxes.filter(isWanted).map((box) => Number(box.value));
    }
    throw new Problem(0, "provd found other backups or replicas in each check. Check again.");
  }

  function chooseGuest(box) {
    // A tick that only follows the recommendation ends with it.
    if (box.checked && isRecommended(box)) ownGuests.delete(box.value);
    else ownGuests.set(box.value, box.checked);
  }

  async function check(request = requestOf(form())) {
    const mine = ++checks;
    byId("replace-go").disabled = true;
    setText(byId("replace-verdict"), "Checking…");
    showPasswordProblem(form());
    try {
      const html = await checkedForm(request);
      // Only the last check counts, in whatever order they end.
      if (mine === checks) merge(form(), html);
    } catch (problem) {
      if (!(problem instanceof Problem)) throw problem;
      if (mine !== checks) return;
      setText(byId("replace-verdict"), problem.message);
      showPasswordProblem(form(), problem);
      showLoginProblem(problem);
    }
  }

  async function inspect() {
    const mac = byId("replace-mac");
    const spare = mac.selectedOptions[0].dataset.host;
    try {
      await post(spare ? `/api/hosts/${spare}/inspect` : `/api/sightings/${mac.value}/inspect`, {});
      await check();
      setText(byId("replace-verdict"), `Let ${mac.value} boot from the network, then check again.`);
    } catch (problem) {
      if (!(problem instanceof Problem)) throw problem;
      setText(byId("replace-verdict"), problem.message);
    }
  }

  byId("main").addEventListener("click", async ({ target }) => {
    if (target.closest("[data-opens=replace-dialog]")) {
      // No consent outlasts the dialog: a reset would bring back the ticks of an earlier answer.
      form().replaceWith(blank.cloneNode(true));
      byId("replace-title").focus();
      ownGuests.clear();
      hasOwnWay = false;
      showWay();
      await check({ start_as_before: true });
      if (!hasOwnWay && "needsStick" in form().dataset) {
        byId("replace-stick").checked = true;
        showWay();
      }
    } else if (target.closest("#replace-again")) await check();
    else if (target.closest("#replace-inspect")) await inspect();
    else if (target.closest("[data-act=snapshot]")) {
      say("Reading its settings…");
      await attempt(async () => {
        await post(`/api/hosts/${id}/snapshots`, {});
        say("The configuration backup is up to date.");
      });
      await refresh();
    }
  });

  dialog.addEventListener("change", ({ target }) => {
    const { name } = target;
    if (name === "way") {
      hasOwnWay = true;
      showWay();
      check();
    } else if (name === "mac") {
      hasOwnCards = false;
      check({ ...requestOf(form()), disks: [], serial: undefined, server_type: undefined });
    } else if (name && name !== "hostname") {
      hasOwnCards ||= name.startsWith("card-");
      if (name === "restore_guests") chooseGuest(target);
      check();
    }
  });

  dialog.addEventListener("close", forgetOnto);
  wireOnto(dialog, () => {
    hasOwnCards = false;
    return check();
  });

  wireForm("replace-form", async () => {
    // Without `onto`, this request would start a network boot.
    if (byStick() && !onto()) throw new Problem(0, "Confirm the installed system first.");
    const force = byId("replace-confirm").dataset.overrides.split(",").filter(Boolean);
    const snapshot = Number(form().dataset.snapshot) || undefined;
    const rescue = confirmingRescue(form());
    const request = { ...requestOf(form()), force, snapshot, newer_replicas: JSON.parse(form().dataset.newerReplicas) };
    const operation = await post(rescue ? `${path}?rescue=${rescue}` : path, request);
    location.assign(`/ops/${operation.id}`);
  });
}
