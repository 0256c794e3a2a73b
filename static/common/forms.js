// Dialogs and forms: they use the API, and show its errors at their fields, or else beside their buttons.

import { Problem, call, ifMatch } from "./api.js";
import { byId, part, prose } from "./view.js";

// Buttons with data-opens open that dialog, those with data-closes close theirs.
export function wireDialogs() {
  document.addEventListener("click", ({ target }) => {
    const opener = target.closest("[data-opens]");
    if (opener) openDialog(byId(opener.dataset.opens));
    else if (target.closest("[data-closes]")) target.closest("dialog").close();
    // Captured, so that the button's own listeners run when the dialog is open.
  }, true);
  // This event does not bubble.
  document.addEventListener("cancel", (event) => {
    if (event.target.querySelector("form[aria-busy=true]")) event.preventDefault();
  }, true);
  document.addEventListener("close", ({ target }) => target.open || clearPasswords(target), true);
}

function clearPasswords(within) {
  for (const secret of within.querySelectorAll("input[type=password]")) secret.value = "";
}

export function openDialog(dialog) {
  if (dialog.open) return;
  const form = dialog.querySelector("form");
  form?.reset();
  if (form) say(form, "");
  dialog.showModal();
}

// The values of the checked boxes whose names start with `prefix`.
export function selected(fields, prefix) {
  return Object.entries(fields).filter(([name]) => name.startsWith(prefix)).map(([, value]) => value);
}

// Whether the user has put a value of their own into the field.
export const isEntered = (field) => field.value.trim() !== "" && field.value !== field.defaultValue;

// The static address in the fields whose names start with `prefix`. Undefined if its address is empty, unless a
// gateway or DNS server was entered: provd then asks for the address.
export function addressOf(form, prefix = "address.") {
  const fields = ["cidr", "gateway", "dns"].map((name) => form.elements[prefix + name]);
  const [cidr, gateway, dns] = fields.map(({ value }) => value.trim());
  return cidr || fields.some(isEntered) ? { cidr, gateway, dns } : undefined;
}

// Like `call`, but only if what the form edits is still of the version in its hidden input `data-part="version"`.
// A refresh keeps that input with the others while their dialog is open.
export function saveForm(id, method, path, body) {
  const version = part(byId(id), "version");
  return call(method, path, body, ifMatch(version.value), (etag) => {
    if (etag) version.value = etag.split('"')[1];
  });
}

// A reason from the API, which follows the name of a key, as a sentence that stands below a field.
// A name at its start keeps its spelling.
export const sentence = (reason) => `${/^(is|must|has|needs|takes) /.test(reason) ? "This " : ""}${reason.replace(/\.$/, "")}.`
  .replace(/^(an?|another|choose|each|no|select|the|there) /, (word) => word[0].toUpperCase() + word.slice(1));

document.addEventListener("input", ({ target }) => {
  const note = target.nextElementSibling;
  if (note?.matches(".field-problem")) {
    note.remove();
    target.removeAttribute("aria-invalid");
  }
  // Browsers would only say that the format is wrong.
  if (!target.matches("[data-typed]")) return;
  target.setCustomValidity(target.validity.patternMismatch ? `Type exactly this name: ${target.title}` : "");
});

const actions = new Map();

// When the form with this id is submitted, runs `action` with its fields and the button, and shows any problem.
export function wireForm(id, action) {
  actions.set(id, action);
}

document.addEventListener("submit", async (event) => {
  const form = event.target;
  const action = actions.get(form.id);
  if (!action) return;
  event.preventDefault();
  if (form.getAttribute("aria-busy") === "true") return;
  say(form, "");
  setBusy(form, true);
  const fields = Object.fromEntries(new FormData(form));
  try {
    await action(fields, event.submitter);
    clearPasswords(form);
  } catch (problem) {
    if (!(problem instanceof Problem)) console.error(problem);
    showProblem(form, problem);
    form.querySelector("[aria-invalid]")?.focus();
  } finally {
    setBusy(form, false);
  }
});

function setBusy(form, busy) {
  form.setAttribute("aria-busy", String(busy));
  for (const button of form.querySelectorAll("button")) button.disabled = busy || "blocked" in button.dataset;
  const progress = part(form, "busy");
  if (progress) progress.hidden = !busy;
}

// For a check while the form is open: shows the problem if it is about a field, and returns whether it is.
// Without a problem, it takes the last one away.
export function showAtField(form, problem) {
  const isAtField = Boolean(problem && canExplain(fieldNamed(form, problem.field)));
  if (isAtField) showProblem(form, problem);
  else say(form, "");
  return isAtField;
}

// The API and the form may each put more of a path before a name, as in `options.address.cidr`.
function fieldNamed(form, path) {
  const fields = [...form.elements].filter(({ name }) => name && path);
  return fields.find(({ name }) => `.${name}.`.includes(`.${path}.`))
    ?? fields.find(({ name, dataset }) => path.endsWith(`.${name}`) || path.endsWith(`.${dataset.alias}`));
}

const canExplain = (field) => field?.matches("input:not([type=checkbox], [type=radio], [type=hidden], [hidden]), select, textarea");

export function showProblem(form, problem) {
  if (!(problem instanceof Problem)) return say(form, "This page has an error. Reload it.");
  const errors = problem.errors.length ? problem.errors : [{ path: [problem.field], detail: problem.message }];
  const found = errors.map(({ path, detail }) => ({ field: fieldNamed(form, path.filter((name) => typeof name === "string").join(".")), detail }));
  // The message of the problem is about its first error.
  say(form, canExplain(found[0].field) ? "" : problem.message);
  for (const { field, detail } of found.filter(({ field }) => field)) {
    if (field.hasAttribute("aria-invalid")) continue;
    field.closest("details")?.setAttribute("open", "");
    field.setAttribute("aria-invalid", "true");
    if (canExplain(field)) explainAt(field, sentence(detail));
  }
}

// The message stays below the field until that is edited, or the form is sent or opened again.
function explainAt(field, words) {
  const note = document.createElement("p");
  Object.assign(note, { className: "field-problem", id: `${field.id}-problem`, role: "alert" });
  note.dataset.keep = "";
  note.append(...prose(words));
  field.after(note);
  field.setAttribute("aria-errormessage", note.id);
}

function say(form, words) {
  const alert = part(form, "alert");
  for (const note of form.querySelectorAll(".field-problem")) note.remove();
  alert.hidden = !words;
  alert.replaceChildren(...prose(words));
  if (!words) for (const field of form.elements) field.removeAttribute("aria-invalid");
}
