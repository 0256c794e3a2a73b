// Dismisses what operations have left behind on a host, or ends its maintenance.

import { call } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";

export function wireLeftovers() {
  wireForm("leftovers", async ({ host }, button) => {
    await call("DELETE", `/api/hosts/${host}/leftovers/${button.value}`);
    await refresh();
  });
  wireForm("end-maintenance-form", async ({ host }) => {
    const operation = await call("DELETE", `/api/hosts/${host}/maintenance`);
    location.assign(`/ops/${operation.id}`);
  });
}
