// Creates or renews the cluster: the first form selects hosts, which provd checks; the second one confirms.

import "./rollout.js";
import { call, fragment, post } from "../common/api.js";
import { timeWindow } from "../common/clock.js";
import { wireForm } from "../common/forms.js";
import { merge, refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

let confirmed = () => {};

async function check(path, form, fields, next) {
  const chosen = byId(form).querySelectorAll("fieldset input:checked");
  const request = { ...fields, hosts: [...chosen].map(({ value }) => Number(value)) };
  merge(byId("checked"), await fragment("POST", `${path}?dry_run=true`, request));
  confirmed = async () => {
    await post(path, request);
    next();
  };
}

wireForm("create-form", ({ name, subscription, test_minutes: minutes }) => {
  const fields = { name, subscription: Boolean(subscription), test_minutes: Number(minutes) };
  return check("/api/cluster/create", "create-form", fields, () => location.assign("/"));
});
wireForm("renew-form", ({ restore, restart_guests, keep_root_password, ...more }) => {
  const accepted = [...byId("checked").querySelectorAll("[name=accept_untested]:checked")].map(({ value }) => value);
  const fields = { ...timeWindow(more), restore, restart_guests: Boolean(restart_guests), keep_root_password: keep_root_password ? undefined : false, accept_untested: accepted };
  return check("/api/cluster/renewal", "renew-form", fields, refresh);
});
wireForm("confirm-form", () => confirmed());
wireForm("forget-form", async ({ name }) => {
  await call("DELETE", `/api/cluster/create?name=${encodeURIComponent(name)}`);
  location.reload();
});

// Only what provd has checked can be confirmed.
byId("main").addEventListener("input", ({ target }) => {
  if (target.closest("#create-form, #renew-form")) byId("checked").replaceChildren();
  if (target.name === "accept_untested") {
    byId("confirm-form")?.remove();
    byId("renew-form").requestSubmit();
  }
});
