// The dialog that confirms a rebuild: provd checks the cluster and sends the form again with the results.

import { Problem, fragment, post } from "../common/api.js";
import { showPasswordProblem, wireForm } from "../common/forms.js";
import { merge } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";

export function wireRebuild(id) {
  const dialog = byId("rebuild-dialog");
  const path = `/api/hosts/${id}/rebuild`;
  let checks = 0;
  let choices = {};

  async function check() {
    const mine = ++checks;
    const form = byId("rebuild-form");
    form.dataset.checking = "";
    byId("rebuild-go").disabled = true;
    setText(byId("verdict"), "Checking…");
    showPasswordProblem(form);
    const password = form.elements.cluster_password?.value || undefined;
    try {
      const html = await fragment("POST", `${path}?dry_run=true`, { cluster_password: password, ...choices });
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
    choices = { restore: choices.restore, back_up_guests: byId("rebuild-back-up")?.checked };
    if (dialog.dataset.drain) Object.assign(choices, { drain: true, restart_guests: true });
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
    if (target.name === "guests") Object.assign(choices, { drain: target.value === "move", restart_guests: target.value === "move" });
    if (target.name === "restart_guests") choices.restart_guests = target.checked;
    if (target.name === "guests" && byId("rebuild-back-up")) byId("rebuild-back-up").checked = false;
    if (["guests", "back_up_guests"].includes(target.name)) Object.assign(choices, { back_up_guests: byId("rebuild-back-up")?.checked, backup_storage: undefined });
    if (target.name === "backup_storage") choices.backup_storage = target.value;
    if (target.name === "keep_root_password") choices.keep_root_password = target.checked;
    if (target.name === "restore") choices.restore = target.value;
    if (target.name === "accept_untested") choices.accept_untested = new FormData(target.form).getAll(target.name);
    if (["guests", "restart_guests", "back_up_guests", "backup_storage", "restore", "keep_root_password", "accept_untested", "cluster_password"].includes(target.name)) check();
  });

  wireForm("rebuild-form", async ({ cluster_password: password, test_minutes: minutes, trust_first_machine: trust, backup_storage, force }) => {
    const request = { cluster_password: password || undefined, ...choices, backup_storage, test_minutes: Number(minutes), force };
    const { overrides, givenUp } = byId("rebuild-confirm").dataset;
    if (force) Object.assign(request, { force_only: overrides.split(","), give_up: JSON.parse(givenUp) });
    const disks = byId("erases")?.dataset.serials.match(/\S+/g) ?? undefined;
    const operation = await post(path, { ...request, disks, trust_first_machine: Boolean(trust) });
    location.assign(`/ops/${operation.id}`);
  });
}
