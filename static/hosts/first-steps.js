// The guide on the first page, and the button that adds a discovered machine.

import { Problem, call, post } from "../common/api.js";
import { attempt } from "../common/attempt.js";
import { wireForm } from "../common/forms.js";
import { byId } from "../common/view.js";
import { refresh } from "../events/refresh.js";

// A form that is busy is not replaced, so the page is refreshed afterwards.
function step(id, request) {
  wireForm(id, async (fields) => {
    await request(fields);
    setTimeout(refresh);
  });
}

step("first-network-form", () => post("/api/settings/network", {}));
step("first-image-form", () => post("/api/images/downloads", {}));
step("first-password-form", ({ password, again }) => {
  if (password !== again) throw new Problem(0, "The two passwords differ.", "password");
  return call("PUT", "/api/settings/root-password", { password });
});

export async function addMachine(mac, serverType) {
  const operation = await post(`/api/sightings/${mac}/inspect`, { server_type: serverType });
  location.assign(`/hosts/${operation.host_id}/add`);
}

export async function chooseGuide(guide) {
  await attempt(() => call("PUT", "/api/first-steps", { guide }));
  await refresh();
  byId("main").focus();
}
