// The button that sends a host to the inventory service.

import { post } from "../common/api.js";
import { attempt, say } from "../common/attempt.js";
import { byId } from "../common/view.js";
import { refresh } from "../events/refresh.js";

export function wireInventory(id) {
  byId("main").addEventListener("click", async ({ target }) => {
    if (!target.closest("[data-act=send-to-inventory]")) return;
    say("Sending it to the inventory…");
    await attempt(async () => {
      await post(`/api/hosts/${id}/inventory`, {});
      say("It is in the inventory.");
    });
    await refresh();
  });
}
