// The page of accounts, sessions and tokens.

import { call, ifMatch } from "../common/api.js";
import { attempt } from "../common/attempt.js";
import { openDialog, wireForm } from "../common/forms.js";
import { byId, part, setText } from "../common/view.js";
import { refresh } from "../events/refresh.js";

let chosen = "";
// The account whose role the open dialog has shown.
let shown = {};

byId("main").addEventListener("click", ({ target }) => {
  const button = target.closest("[data-ends]");
  if (!button) return;
  chosen = button.dataset.ends;
  setText(part(byId("end-dialog"), "subject"), button.dataset.subject);
  openDialog(byId("end-dialog"));
});

byId("main").addEventListener("click", async ({ target }) => {
  const button = target.closest("[data-login]");
  if (!button) return;
  const { login, answer } = button.dataset;
  const role = button.parentElement.querySelector("select").value;
  await attempt(() => call(answer, `/api/logins/${login}`, answer === "POST" ? { role } : undefined));
  await refresh();
});

byId("main").addEventListener("click", ({ target }) => {
  const button = target.closest("[data-opens=account-dialog]");
  if (!button) return;
  shown = { ...button.dataset };
  if (!shown.account) return;
  byId("account-name").value = shown.account;
  byId("account-role").value = shown.role;
});

wireForm("account-form", async ({ name, role }) => {
  await call("PUT", `/api/accounts/${encodeURIComponent(name)}`, { role }, ifMatch(name === shown.account && shown.version));
  byId("account-dialog").close();
  refresh();
});

wireForm("end-form", async () => {
  await call("DELETE", chosen);
  byId("end-dialog").close();
  refresh();
});
