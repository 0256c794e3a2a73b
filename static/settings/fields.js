// Reads and fills the inputs of the page Settings, and shows each error at its input.

import { Problem, call, ifMatch } from "../common/api.js";
import { sentence, wireForm } from "../common/forms.js";
import { byId, part, setText } from "../common/view.js";
import { refresh } from "../events/refresh.js";

export const inputsOf = (form) => [...form.querySelectorAll("[data-kind]")].filter((input) => !input.matches(":disabled"));

// Null for an empty input.
export function valueOf(input) {
  const { kind } = input.dataset;
  if (kind === "checkbox") return input.checked;
  if (kind === "password") return input.value || null;
  if (kind === "text") return input.value.trim() || null;
  const items = input.value.split(kind === "lines" ? "\n" : /\s+/).map((item) => item.trim()).filter(Boolean);
  return items.length ? items : null;
}

export function fill(input, value) {
  const { kind } = input.dataset;
  if (kind === "checkbox") input.checked = Boolean(value);
  else input.value = Array.isArray(value) ? value.join(kind === "lines" ? "\n" : " ") : value ?? "";
}

// Saves the settings, unless one of them is no longer of the version that `versionOf` returns for its key.
export const change = (settings, versionOf) => call("PATCH", "/api/settings", { settings }, ifMatch(Object.keys(settings).sort().map(versionOf).join(".")));

export function clearErrors(form) {
  for (const message of form.querySelectorAll(".wrong")) message.hidden = true;
}

// An error of an input that is not in the form, or of none, goes to the form's alert.
function showErrors(form, problem, prefix) {
  const others = [];
  const wrong = [];
  for (const { path, detail } of problem.errors) {
    const key = path.join(".");
    const inner = prefix.every((name, place) => name === path[place]) ? path.slice(prefix.length).join(".") : null;
    const input = inputsOf(form).find(({ dataset: { path: name } }) => inner === name || (name && inner?.startsWith(`${name}.`)));
    if (!input) {
      others.push(`${key}: ${detail}.`);
      continue;
    }
    const message = byId(`${input.id}-error`);
    setText(message, sentence(detail));
    message.hidden = false;
    input.setAttribute("aria-invalid", "true");
    input.closest("details")?.setAttribute("open", "");
    wrong.push(input);
  }
  wrong[0]?.focus();
  return new Problem(problem.status, ["Nothing was saved.", ...others].join(" "));
}

export const invalid = (path, detail) => new Problem(422, detail, null, [{ path, detail }]);

// Like `wireForm`. `save` gets the form, and returns what to say. `prefix` returns the path that the paths
// of the inputs are relative to.
export function wireSaving(id, save, prefix = () => []) {
  wireForm(id, async () => {
    const form = byId(id);
    const saved = part(form, "saved");
    clearErrors(form);
    if (saved) setText(saved, "");
    let words;
    try {
      words = await save(form);
    } catch (problem) {
      throw problem.errors?.length ? showErrors(form, problem, prefix()) : problem;
    }
    if (saved) setText(saved, words ?? "");
    form.closest("dialog")?.close();
    // A busy form is not updated.
    setTimeout(refresh);
  });
}
