// The forms of the page Settings.

import { call, post } from "../common/api.js";
import { byId, part, setText } from "../common/view.js";
import "./dialogs.js";
import { change, inputsOf, invalid, valueOf, wireSaving } from "./fields.js";

const main = byId("main");
// The inputs that are saved, by id, each with the version of its setting when its editing began.
const edited = new Map();
const versionOf = (input) => edited.get(input.id) ?? input.dataset.version;
const markEdited = (input) => edited.set(input.id, versionOf(input));
const settingInputs = () => [...main.querySelectorAll("section [data-version]:is(input, select, textarea)")].filter(({ dataset }) => dataset.version);

// What was entered before this script had loaded.
for (const input of settingInputs()) {
  const isSelect = input.matches("select");
  const first = isSelect ? (input.querySelector("[selected]") ?? input.options[0]).value : input.defaultValue;
  if (input.dataset.kind === "checkbox" ? input.checked !== input.defaultChecked : input.value !== first) markEdited(input);
}

main.addEventListener("input", ({ target }) => {
  markEdited(target);
  const saved = target.form && part(target.form, "saved");
  if (saved) setText(saved, "");
  if (target.id === "pxe-interface") proposeFor(target.value);
});

// Text areas are left alone by a refresh, and other inputs keep what they show.
main.addEventListener("refreshing", ({ detail: next }) => {
  for (const input of settingInputs()) {
    const now = next.querySelector(`#${input.id}`);
    if (!now || edited.has(input.id)) continue;
    input.disabled = now.disabled;
    input.dataset.version = now.dataset.version;
    if (input.dataset.kind === "checkbox") input.checked = now.checked;
    else input.value = now.dataset.saved;
  }
});

function proposeFor(name) {
  const own = JSON.parse(byId("network-form").dataset.addresses).find((one) => one.interface === name);
  if (!own) return;
  byId("pxe-subnet").value = own.subnet;
  if (!byId("server-public_url").disabled) byId("server-public_url").value = own.public_url;
  for (const id of ["pxe-subnet", "server-public_url"]) markEdited(byId(id));
}

// `keyOf` returns the setting of an input.
async function save(inputs, keyOf = ({ dataset }) => dataset.path) {
  const byKey = new Map(inputs.map((input) => [keyOf(input), input]));
  const values = Object.fromEntries([...byKey].map(([key, input]) => [key, valueOf(input)]));
  const { settings, pending, waiting_for: running } = await change(values, (key) => versionOf(byKey.get(key)));
  for (const { key, version } of settings.filter(({ key }) => byKey.has(key))) {
    byKey.get(key).dataset.version = version;
    edited.delete(byKey.get(key).id);
  }
  return pending.some((key) => byKey.has(key)) ? `Saved. It waits for ${running}.` : "Saved.";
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

wireSaving("heartbeat-form", (form) => {
  byId("heartbeat-url").value = byId("heartbeat-url").value.trim();
  return save(inputsOf(form), () => "heartbeat.url");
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
  byId("link-result").hidden = true;
  const { url, fingerprint } = await post("/api/sign-in-links", bodyOf(form));
  reveal("link-result", url, fingerprint && `The browser warns about provd's certificate. Compare its SHA-256: ${fingerprint}`);
  return "Created.";
});

wireSaving("token-form", async (form) => {
  byId("token-result").hidden = true;
  const body = bodyOf(form);
  const { token } = await post("/api/tokens", { ...body, hours: Number(body.hours) || null });
  reveal("token-result", token, "Copy it now. provd does not show it again.");
  return "Created.";
});
