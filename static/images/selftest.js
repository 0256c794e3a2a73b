// Test installations: the button that destroys a kept machine.

import { call } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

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
