// The buttons of a running rollout: pause, resume, end, or leave a host out.

import { attempt } from "../common/attempt.js";
import { call } from "../common/api.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

byId("main").addEventListener("click", async ({ target }) => {
  const button = target.closest("[data-renewal]");
  if (!button) return;
  const [method, path] = button.dataset.renewal.split(" ");
  button.disabled = true;
  try {
    await attempt(() => call(method, `/api/cluster/renewal${path}`));
    await refresh();
  } finally {
    button.disabled = false;
  }
});
