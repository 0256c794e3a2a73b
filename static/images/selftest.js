// Test installations: the dialog on the page of images, and the button that destroys a kept machine.

import { call } from "../common/api.js";
import { wireChecked } from "../common/checked.js";
import { wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

function requestOf({ choice = "{}", keep_minutes: keep = 0, vlan, ...names }) {
  const given = Object.entries(names).map(([name, text]) => [name, text.trim() || null]);
  return { ...Object.fromEntries(given), vlan: vlan ? Number(vlan) : null, keep_minutes: Number(keep), ...JSON.parse(choice) };
}

export function wireSelftest() {
  wireChecked("selftest", "/api/selftests", requestOf, ({ id }) => location.assign(`/ops/${id}`), "[name]");
  if (location.hash === "#selftest" && !byId("open-selftest").hidden) byId("open-selftest").click();
}

// A refresh can add such a form, so each is wired when it is sent.
export function wireKeptMachines() {
  byId("main").addEventListener("submit", ({ target: form }) => {
    if (!form.dataset.destroys) return;
    wireForm(form.id, async () => {
      await call("DELETE", `/api/selftests/${form.dataset.destroys}/machine`);
      await refresh();
    });
  });
}
