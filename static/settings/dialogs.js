// The dialogs for server types, power drivers and notification targets. Each saves one whole key.

import { Problem, post } from "../common/api.js";
import { openDialog } from "../common/forms.js";
import { byId, part, setText } from "../common/view.js";
import { change, clearErrors, fill, inputsOf, invalid, valueOf, wireSaving } from "./fields.js";

// What the open dialog is about. `name` is empty for a new key, and `number` is that of a power driver.
let chosen = { name: "", value: {}, number: 0, version: "" };
let removal = {};

const save = (settings) => change(settings, () => chosen.version);

const read = (value, path) => path.split(".").reduce((inner, name) => inner?.[name], value);

// Null removes the value, and a mapping that becomes empty.
function write(value, [name, ...rest], item) {
  const inner = rest.length ? write(value?.[name], rest, item) : item;
  const result = { ...value, [name]: inner };
  if (inner === null) delete result[name];
  return Object.keys(result).length ? result : null;
}

// What the form has no input for stays as it is in `value`.
const merged = (value, form) => inputsOf(form)
  .filter(({ dataset }) => dataset.path)
  .reduce((result, input) => write(result, input.dataset.path.split("."), valueOf(input) || null), value);

function showFieldsOf(form) {
  const selected = form.querySelector("select").value;
  for (const group of form.querySelectorAll("[data-only]")) group.hidden = group.disabled = group.dataset.only !== selected;
}

function open(id, value) {
  openDialog(byId(id));
  const form = byId(id).querySelector("form");
  clearErrors(form);
  for (const input of form.querySelectorAll("[data-kind]")) {
    if (!input.dataset.path) {
      input.value = chosen.name;
      input.readOnly = Boolean(chosen.name);
    } else if (read(value, input.dataset.path) !== undefined) {
      fill(input, read(value, input.dataset.path));
    }
  }
  showFieldsOf(form);
  return form;
}

function askToRemove(subject, settings) {
  removal = settings;
  setText(part(byId("remove-dialog"), "subject"), subject);
  openDialog(byId("remove-dialog"));
}

const drivers = () => chosen.value.power || [];
const withDrivers = (power) => ({ [`server_types.${chosen.name}`]: { ...chosen.value, power } });

const ACTIONS = {
  "edit-type": () => open("type-dialog", chosen.value),
  "edit-driver": () => open("driver-dialog", drivers()[chosen.number]),
  "edit-target": () => {
    const { webhook, events } = chosen.value;
    const form = open("target-dialog", { ...chosen.value, kind: webhook ? "webhook" : "url" });
    for (const box of form.elements.events) box.checked = !events?.length || events.includes(box.value);
  },
  "remove-type": () => askToRemove(`the server type ${chosen.name}`, { [`server_types.${chosen.name}`]: null }),
  "remove-driver": () => askToRemove(`this driver of ${chosen.name}`, withDrivers(drivers().filter((_, number) => number !== chosen.number))),
  "remove-target": () => askToRemove(`the target ${chosen.name}`, { [`notify.${chosen.name}`]: null }),
  "test-target": (row) => test(row, `/api/notifications/${encodeURIComponent(row.dataset.name)}/test`, "Test notification sent."),
  "remove-heartbeat": () => askToRemove("the heartbeat", { "heartbeat.url": null }),
  "test-heartbeat": (row) => test(row, "/api/heartbeat/test", "The service has accepted the call."),
};

async function test(row, path, success) {
  const result = part(row, "tested");
  setText(result, "Sending…");
  result.removeAttribute("data-problem");
  try {
    await post(path, {});
    setText(result, success);
  } catch (problem) {
    result.setAttribute("data-problem", "");
    setText(result, problem.message);
  }
}

byId("main").addEventListener("click", ({ target }) => {
  const button = target.closest("[data-does]");
  if (!button) return;
  const row = button.closest("[data-name]");
  const value = JSON.parse(row?.dataset.value ?? "{}");
  const number = Number(button.closest("[data-number]")?.dataset.number ?? value.power?.length ?? 0);
  chosen = { name: row?.dataset.name ?? "", value, number, version: row?.dataset.version ?? "unset" };
  ACTIONS[button.dataset.does](row);
});

for (const id of ["driver-name", "edit-target-kind"]) byId(id).addEventListener("change", ({ target }) => showFieldsOf(target.form));

const typeKey = () => byId("edit-type-key").value.trim();
const targetName = () => byId("edit-target-name").value.trim();

function refuseTaken(section, path) {
  const names = [...byId(section).querySelectorAll("[data-name]")].map(({ dataset }) => dataset.name);
  if (!chosen.name && names.includes(path[1])) throw invalid(path, "is already in use");
}

wireSaving("type-form", async (form) => {
  refuseTaken("server-types", ["server_types", typeKey()]);
  await save({ [`server_types.${typeKey()}`]: merged(chosen.value, form) });
}, () => ["server_types", typeKey()]);

wireSaving("driver-form", async (form) => {
  await save(withDrivers(Object.assign([...drivers()], { [chosen.number]: merged({}, form) })));
}, () => ["server_types", chosen.name, "power", chosen.number]);

wireSaving("target-form", async (form) => {
  refuseTaken("notifications", ["notify", targetName()]);
  const events = new FormData(form).getAll("events");
  if (!events.length) throw new Problem(422, "Select at least one event.");
  await save({ [`notify.${targetName()}`]: { ...write(merged({}, form), ["kind"], null), events } });
}, () => ["notify", targetName()]);

wireSaving("remove-form", async () => {
  await save(removal);
});
