// The dialog that confirms a rebuild: provd checks the cluster and sends the form again with the results.

import { Problem, fragment, post } from "../common/api.js";
import { showPasswordProblem, wireForm } from "../common/forms.js";
import { merge } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";

// The fields whose change needs another check.
const CHECKED = ["guests", "restart_guests", "back_up_guests", "backup_storage", "restore", "keep_root_password", "accept_untested", "cluster_password"];

// The request that the form shows. provd decides whatever has no field there.
function requestOf(form) {
  const fields = new FormData(form);
  const box = (name) => form.elements[name]?.checked;
  return {
    cluster_password: fields.get("cluster_password") || undefined,
    drain: fields.has("guests") ? fields.get("guests") === "move" : undefined,
    restart_guests: box("restart_guests"),
    back_up_guests: box("back_up_guests"),
    backup_storage: box("back_up_guests") ? fields.get("backup_storage") ?? undefined : undefined,
    restore: fields.get("restore") ?? undefined,
    keep_root_password: box("keep_root_password"),
    accept_untested: fields.getAll("accept_untested"),
  };
}

export function wireRebuild(id) {
  const dialog = byId("rebuild-dialog");
  const path = `/api/hosts/${id}/rebuild`;
  const blank = byId("rebuild-form").cloneNode(true);
  let checks = 0;

  async function check() {
    const mine = ++checks;
    const form = byId("rebuild-form");
    form.dataset.checking = "";
    byId("rebuild-go").disabled = true;
    setText(byId("verdict"), "Checking…");
    showPasswordProblem(form);
    try {
      const html = await fragment("POST", `${path}?dry_run=true`, requestOf(form));
      // Only the last check counts, in whatever order they end.
      if (mine === checks) merge(form, html);
    } catch (problem) {
      if (!(problem instanceof Problem)) throw problem;
      if (mine !== checks) return;
      setText(byId("verdict"), problem.message);
      showPasswordProblem(form, problem);
      delete form.dataset.checking;
    }
  }

  // A refresh can move the button into the menu.
  byId("main").addEventListener("click", ({ target }) => {
    if (!target.closest("#open-rebuild")) return;
    // No answer of an earlier visit is left.
    byId("rebuild-form").replaceWith(blank.cloneNode(true));
    byId("rebuild-title").focus();
    check();
  });
  dialog.addEventListener("click", ({ target }) => target.closest("#check-again") && check());
  dialog.addEventListener("click", ({ target }) => {
    if (!target.closest("#rebuild-other")) return;
    const next = byId("open-move") ?? byId("open-replace");
    if (!next) return setText(byId("rebuild-elsewhere").firstElementChild, "provd knows no node on this host. Change its hardware, and choose “Same disk”.");
    dialog.close();
    next.click();
  });
  dialog.addEventListener("click", ({ target }) => {
    if (!target.closest("#rebuild-rehearse")) return;
    dialog.close();
    byId("open-rehearse").click();
  });
  dialog.addEventListener("change", ({ target }) => {
    if (target.name === "guests" && byId("rebuild-back-up")) byId("rebuild-back-up").checked = false;
    if (CHECKED.includes(target.name)) check();
  });

  wireForm("rebuild-form", async ({ test_minutes: minutes, trust_first_machine: trust, force }) => {
    const request = { ...requestOf(byId("rebuild-form")), test_minutes: Number(minutes), force };
    const { overrides, givenUp } = byId("rebuild-confirm").dataset;
    if (force) Object.assign(request, { force_only: overrides.split(","), give_up: JSON.parse(givenUp) });
    const disks = byId("erases")?.dataset.serials.match(/\S+/g) ?? undefined;
    const operation = await post(path, { ...request, disks, trust_first_machine: Boolean(trust) });
    location.assign(`/ops/${operation.id}`);
  });
}
