// Dialogs and forms: they use the API, and show its errors beside their buttons.

import { Problem } from "./api.js";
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

// Browsers would only say that the format is wrong.
document.addEventListener("input", ({ target }) => {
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
  } catch (problem) {
    if (!(problem instanceof Problem)) console.error(problem);
    refuse(form, problem);
  } finally {
    setBusy(form, false);
    for (const secret of form.querySelectorAll("input[type=password]")) secret.value = "";
  }
});

function setBusy(form, busy) {
  form.setAttribute("aria-busy", String(busy));
  for (const button of form.querySelectorAll("button")) button.disabled = busy || "blocked" in button.dataset;
  const progress = part(form, "busy");
  if (progress) progress.hidden = !busy;
}

// For a check while the form is open: shows a problem of the cluster's password at its field, or takes it away.
export function showPasswordProblem(form, problem) {
  if (problem?.field === "cluster_password") refuse(form, problem);
  else if (form.elements.cluster_password?.hasAttribute("aria-invalid")) say(form, "");
}

function refuse(form, problem) {
  say(form, problem instanceof Problem ? problem.message : "This page has an error. Reload it.");
  const culprit = [...form.elements].find(
    ({ name }) => name && problem.field && `.${name}.`.includes(`.${problem.field}.`),
  );
  if (!culprit) return;
  const folded = culprit.closest("details");
  if (folded) folded.open = true;
  culprit.setAttribute("aria-invalid", "true");
  if (culprit.matches("input:not([type=checkbox], [type=radio], [type=hidden]), select, textarea")) explainAt(culprit, part(form, "alert"));
  culprit.focus();
}

// The message stays below the field until the form is sent or opened again.
function explainAt(field, alert) {
  const note = document.createElement("p");
  Object.assign(note, { className: "field-problem", id: `${field.id}-problem`, role: "alert" });
  note.dataset.keep = "";
  note.append(...alert.childNodes);
  alert.hidden = true;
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
