// Repairs or dismisses what operations have left behind on a host.

import { call, post } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";

export function wireLeftovers() {
  wireForm("leftovers", async ({ host }, button) => {
    if (button?.name === "step") {
      await call("DELETE", `/api/hosts/${host}/leftovers/${button.value}`);
      await refresh();
    } else {
      const operation = await post(`/api/hosts/${host}/repair`, {});
      location.assign(`/ops/${operation.id}`);
    }
  });
  wireForm("end-maintenance-form", async ({ host }) => {
    const operation = await call("DELETE", `/api/hosts/${host}/maintenance`);
    location.assign(`/ops/${operation.id}`);
  });
}
