// The page Add a machine.

import { Problem, call, post } from "../common/api.js";
import { attempt, say } from "../common/attempt.js";
import "../common/check.js";
import { now } from "../common/clock.js";
import { addressOf, openDialog, wireForm } from "../common/forms.js";
import "../common/reveal.js";
import { byId } from "../common/view.js";
import { refresh } from "../events/refresh.js";

// Milliseconds for which a check of the network counts as current.
const RECENT = 60_000;

const main = byId("main");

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
  if (password !== again) throw new Problem(0, "The two passwords differ.", "again");
  return call("PUT", "/api/settings/root-password", { password });
});

async function chooseGuide(guide) {
  await attempt(() => call("PUT", "/api/first-steps", { guide }));
  await refresh();
  main.focus();
}

function openRegister(mac, label) {
  openDialog(byId("register-dialog"));
  byId("register-mac").value = mac;
  byId("register-serial").value = label;
  byId(mac ? "register-type" : "register-mac").focus();
}

async function setIgnored(mac, method) {
  await attempt(() => call(method, `/api/sightings/${mac}/ignore`));
  await refresh();
  // The machine may have moved into the folded list.
  if (!document.activeElement.checkVisibility() || document.activeElement === document.body) {
    byId("ignored-section").querySelector("summary").focus();
  }
}

async function add(mac) {
  await attempt(async () => {
    const type = main.querySelector(`[data-mac="${mac}"] select`)?.value;
    const operation = await post(`/api/sightings/${mac}/inspect`, { server_type: type });
    location.assign(`/hosts/${operation.host_id}/add`);
  });
  byId("told").scrollIntoView({ block: "center" });
}

const ACTIONS = {
  add: ({ mac }) => add(mac),
  register: ({ mac, label }) => openRegister(mac ?? "", label ?? ""),
  ignore: ({ mac }) => setIgnored(mac, "POST"),
  show: ({ mac }) => setIgnored(mac, "DELETE"),
  guide: ({ guide }) => chooseGuide(guide),
};

main.addEventListener("click", ({ target }) => {
  const button = target.closest("[data-act]");
  if (button) ACTIONS[button.dataset.act]({ ...button.closest("[data-mac]")?.dataset, ...button.dataset });
});

wireForm("register-form", async (fields) => {
  const address = addressOf(byId("register-form"), "options.address.");
  const { mac, server_type: type, hostname, serial, "options.product": product, "options.cluster": cluster } = fields;
  const wanted = { mac, server_type: type, hostname, serial, options: { product: product || null, cluster, address } };
  const host = await post("/api/hosts", wanted);
  byId("register-dialog").close();
  await refresh();
  const link = Object.assign(document.createElement("a"), { href: `/hosts/${host.id}`, textContent: "Open its page to install it" });
  say(`${host.hostname} is registered. `);
  byId("told").append(link);
  link.focus();
});

// Whoever asks why a machine does not appear gets a current answer without another click.
main.addEventListener("click", ({ target }) => {
  const { open, dataset } = byId("not-appearing");
  if (open || !target.closest("#not-appearing > summary") || now() - Date.parse(dataset.checked) < RECENT) return;
  main.querySelector("#check-form button")?.click();
});
