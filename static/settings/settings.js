// The forms of the page Settings.

import { call, post } from "../common/api.js";
import { byId, part, setText } from "../common/view.js";
import "./dialogs.js";
import { change, inputsOf, invalid, valueOf, wireSaving } from "./fields.js";

const main = byId("main");
// Only these are saved, so that a page that was open for long does not undo the changes of others.
const edited = new Set();

main.addEventListener("input", ({ target }) => {
  edited.add(target.id);
  const saved = target.form && part(target.form, "saved");
  if (saved) setText(saved, "");
  if (target.id === "pxe-interface") proposeFor(target.value);
});

// Text areas are left alone by a refresh, and other inputs keep what they show.
main.addEventListener("refreshing", ({ detail: next }) => {
  for (const input of main.querySelectorAll("section [data-path*='.'], #identity")) {
    const now = next.querySelector(`#${input.id}`);
    if (!now || edited.has(input.id)) continue;
    input.disabled = now.disabled;
    if (input.dataset.kind === "checkbox") input.checked = now.checked;
    else input.value = now.dataset.saved;
  }
});

function proposeFor(name) {
  const own = JSON.parse(byId("network-form").dataset.addresses).find((one) => one.interface === name);
  if (!own) return;
  byId("pxe-subnet").value = own.subnet;
  if (!byId("server-public_url").disabled) byId("server-public_url").value = own.public_url;
  edited.add("pxe-subnet").add("server-public_url");
}

async function save(inputs) {
  const { pending, waiting_for: running } = await change(Object.fromEntries(inputs.map((input) => [input.dataset.path, valueOf(input)])));
  for (const input of inputs) edited.delete(input.id);
  return inputs.some(({ dataset }) => pending.includes(dataset.path)) ? `Saved. It waits for ${running}.` : "Saved.";
}

// The network is confirmed as a whole, with what provd has proposed.
wireSaving("network-form", (form) => save(inputsOf(form)));
for (const id of ["defaults-form", "advanced-form"]) {
  wireSaving(id, (form) => save(inputsOf(form).filter((input) => edited.has(input.id))));
}

wireSaving("password-form", async () => {
  const password = byId("password").value;
  if (password !== byId("repeated").value) throw invalid(["repeated"], "the two passwords differ");
  await call("PUT", "/api/settings/root-password", { password });
  return "Saved.";
});

wireSaving("heartbeat-form", async () => {
  await change({ "heartbeat.url": byId("heartbeat-url").value.trim() });
  return "Saved.";
}, () => ["heartbeat"]);

const bodyOf = (form) => Object.fromEntries(inputsOf(form).map((input) => [input.dataset.path, valueOf(input)]));

function reveal(id, secret, note) {
  const result = byId(id);
  setText(result.querySelector("pre"), secret);
  setText(result.querySelector("button"), "Copy");
  setText(part(result, "note"), note);
  result.hidden = false;
}

wireSaving("link-form", async (form) => {
  const { url, fingerprint } = await post("/api/sign-in-links", bodyOf(form));
  reveal("link-result", url, fingerprint && `The browser warns about provd's certificate. Compare its SHA-256: ${fingerprint}`);
  return "Created.";
});

wireSaving("token-form", async (form) => {
  const body = bodyOf(form);
  const { token } = await post("/api/tokens", { ...body, hours: Number(body.hours) || null });
  reveal("token-result", token, "Copy it now. provd does not show it again.");
  return "Created.";
});
