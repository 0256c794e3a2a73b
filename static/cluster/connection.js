// Connects an existing cluster: the first form reads the fingerprint, and only the second one sends the password.

import { call, post } from "../common/api.js";
import { say } from "../common/attempt.js";
import { openDialog, wireForm } from "../common/forms.js";
import { takeOver } from "../common/takeover.js";
import { refresh } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";

const PATH = "/api/cluster/connection";
// The parts of the dialog that appear when provd asks for their field.
const QUESTIONS = { second_factor: "connect-second", recovery_key: "connect-recover" };
let member = null;

wireForm("find-form", async ({ address }) => {
  const { known = false, ...found } = await post(`${PATH}/fingerprint`, { address });
  member = found;
  byId("connect-compare").hidden = known;
  setText(byId("connect-member"), member.address);
  setText(byId("connect-fingerprint"), member.fingerprint);
  for (const id of Object.values(QUESTIONS)) byId(id).hidden = true;
  openDialog(byId("connect-dialog"));
});

wireForm("connect-form", async ({ password, second_factor: code, recovery_key }) => {
  const login = { ...member, password, second_factor: code || undefined };
  try {
    if (recovery_key) {
      await takeOver({ recovery_key, login });
    } else {
      const found = await post(PATH, login);
      location.assign(found.other_copies.length || found.other_access.length ? "/recovery" : "/");
    }
  } catch (problem) {
    if (problem.field in QUESTIONS) {
      byId(QUESTIONS[problem.field]).hidden = false;
      if (problem.status === 409) {
        problem.message = "Fill this in to go on.";
        byId("connect-code").value = ""; // A code works only once.
      }
      // The password was right, so it need not be typed again after the form has cleared it.
      setTimeout(() => { byId("connect-password").value = password; });
    }
    throw problem;
  }
});

// The cluster exists before its members are imported. The dialog stays until then.
byId("main").addEventListener("refreshing", ({ detail: next }) => {
  if (byId("connect-form")?.getAttribute("aria-busy") !== "true") return;
  next.replaceChildren(...byId("main").cloneNode(true).childNodes);
});

wireForm("import-form", async ({ server_type }) => {
  await post("/api/cluster/import", { server_type });
  await refresh();
});

wireForm("convert-form", async ({ name }) => {
  await post(`${PATH}/convert`, { name });
  byId("convert-dialog")?.close();
  await refresh();
  say(`Created the cluster ${name}. You can add a machine now.`);
});

wireForm("disconnect-form", async ({ force }) => {
  let left;
  try {
    ({ left } = await call("DELETE", `${PATH}?force=${Boolean(force)}`));
  } catch (problem) {
    if (problem.status === 502) byId("disconnect-anyway").hidden = false;
    throw problem;
  }
  byId("disconnect-dialog")?.close();
  await refresh();
  say(`Disconnected. ${left.join(". ") || "The cluster no longer accepts provd's token and key"}.`, left.length > 0);
});
