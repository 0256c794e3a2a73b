// The one dialog. provd renders its form from a plan (templates/plans). This sends that form, and keeps no answers.
//
// A page can also have the form, in a template within #plan-here.
// On a button or form that opens the dialog, and on the form of the plan:
//   data-plan       the URL of the dry run
//   data-request    the fields that have no control
//   data-way        the variant of the form
// On the form of the plan:
//   data-start      the method and URL that start it. Absent: it cannot start, or the form has changed since
//   data-shown      the fields that the start adds
// On its controls:
//   data-proposed   provd has chosen the value, and chooses again in the next check
//   data-implied    provd takes this consent from earlier, and decides again at the start whether that counts
//   data-within     a change of that field leaves this one to provd
// On its buttons:
//   data-request    what it sends instead of the form
//   data-calls      the method and URL of a request, after which the plan is made again

import { Problem, call } from "./api.js";
import { say } from "./attempt.js";
import { timeWindow } from "./clock.js";
import { showAtField, showProblem, wireForm } from "./forms.js";
import { merge, refresh } from "../events/refresh.js";
import { blank, byId, setText } from "./view.js";

const TYPING_MS = 500;
const dialog = byId("plan-dialog");
let checks = 0;
let timer = 0;

const keyOf = ({ name }) => name.split(".")[0];
const isTyped = (field) => field.matches("input:not([type=checkbox], [type=hidden], [hidden])");

// The value of a control, or null for none. A named fieldset is an entry of a list.
function valueOf(field, skipped) {
  if (field.elements) return [fieldsOf(field, skipped)];
  if (!isTyped(field)) return JSON.parse((field.type === "checkbox" && !field.checked ? field.dataset.off : field.value) || "null");
  if ("words" in field.dataset) return field.value.match(/[^\s,]+/g) ?? [];
  const text = field.type === "password" ? field.value : field.value.trim();
  return text && field.type === "number" ? Number(text) : text;
}

function fieldsOf(root, skipped = ":disabled") {
  const fields = {};
  for (const field of root.elements ?? []) {
    if (!field.name || field.matches(skipped) || field.parentElement.closest("fieldset[name], form") !== root) continue;
    const value = valueOf(field, skipped);
    const [key, part] = field.name.split(/\.(.+)/);
    if (value === null || value === "") continue;
    if (part) (fields[key] ??= {})[part] = value;
    else fields[key] = Array.isArray(value) ? [...fields[key] ?? [], ...value] : value;
  }
  return { ...fields, ...(fields.window && timeWindow({ timezone: "", ...fields })) };
}

const requestOf = (source, skipped) => ({ ...JSON.parse(source.dataset.request), ...fieldsOf(source, skipped) });

// From now on, the form is not what provd has checked. Returns the number of the next check.
function withhold(form, words) {
  clearTimeout(timer);
  delete form.dataset.start;
  for (const button of form.querySelectorAll("[type=submit]")) Object.assign(button, { disabled: true }).dataset.blocked = "";
  setText(byId("plan-verdict"), words);
  byId("plan-verdict").dataset.verdict = "";
  return ++checks;
}

// A new plan sets each control, except for folds, confirmations, passwords, and the text that is being typed.
function show(form, html) {
  const focused = document.activeElement;
  const typing = isTyped(focused) && !("proposed" in focused.dataset) && focused;
  merge(form, html, (name, element) => name === "open"
    || (["value", "checked"].includes(name) && element.matches("input") && (!element.name || element.type === "password" || element === typing)));
}

async function check(form) {
  if (!form.isConnected) return;
  const mine = withhold(form, "Checking…");
  // Only the last check counts, in whatever order they end.
  const isCurrent = () => mine === checks && form.isConnected;
  try {
    const html = await call("POST", form.dataset.plan, requestOf(form, "[data-proposed]"), { "X-Fragment": form.dataset.way || "plan" });
    if (!isCurrent()) return;
    showAtField(form);
    show(form, html);
    if (document.activeElement === dialog) byId("plan-title").focus();
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
    if (!isCurrent()) return;
    setText(byId("plan-verdict"), showAtField(form, problem) ? "Correct the marked field." : problem.message);
    byId("plan-verdict").dataset.verdict = "blocked";
    form.dispatchEvent(new CustomEvent("refused", { detail: problem, bubbles: true }));
  }
}

function begin(opener) {
  const form = blank("plan-blank");
  const { plan, way = "" } = opener.dataset;
  Object.assign(form.dataset, { plan, way, request: JSON.stringify(requestOf(opener)) });
  dialog.replaceChildren(form);
  if (!dialog.open) dialog.showModal();
  dialog.focus();
  check(form);
}

function answer(field) {
  const scope = field.closest("fieldset[name], form");
  for (const other of scope.elements) {
    if (keyOf(other) === keyOf(field)) delete other.dataset.proposed;
    else if (other.dataset.within === field.name) other.dataset.proposed = "";
  }
}

const isAnswer = (field) => field.name && field.form?.id === "plan-form";

document.addEventListener("input", ({ target }) => {
  if (!isAnswer(target) || !isTyped(target)) return;
  answer(target);
  // A part of a password would count as a wrong one.
  withhold(target.form, target.type === "password" ? "Press Enter to check the password." : "Checking…");
  if (target.type !== "password") timer = setTimeout(check, TYPING_MS, target.form);
});

document.addEventListener("change", ({ target }) => {
  // Typed text can have been checked already. Another check would swallow the click that ends the typing.
  if (!isAnswer(target) || (isTyped(target) && target.form.dataset.start)) return;
  answer(target);
  check(target.form);
});

document.addEventListener("click", async ({ target }) => {
  const button = target.closest("button");
  if (button?.dataset.plan) begin(button);
  else if (button?.id === "plan-again") check(button.form);
  else if (button?.dataset.calls) {
    const { form, dataset: { calls, request } } = button;
    button.disabled = true;
    await call(...calls.split(" "), request && JSON.parse(request)).then(() => check(form), (problem) => showProblem(form, problem));
    button.disabled = false;
  }
});

document.addEventListener("submit", (event) => {
  if (event.target.id === "plan-form" || !event.target.dataset.plan) return;
  event.preventDefault();
  begin(event.target);
});

wireForm("plan-form", async (_, button) => {
  const form = byId("plan-form");
  const { start, shown } = form.dataset;
  if (!start) return;
  const request = button?.dataset.request ? JSON.parse(button.dataset.request) : { ...fieldsOf(form, "[data-implied]"), ...JSON.parse(shown) };
  let result;
  try {
    result = await call(...start.split(" "), request);
  } catch (problem) {
    // Something has changed since the plan, so the refusal stands below the new one.
    if (problem.status === 409) await check(form);
    throw problem;
  }
  if (!result || result.id) return location.assign(result ? `/ops/${result.id}` : "/");
  dialog.close();
  document.dispatchEvent(new CustomEvent("started", { detail: result }));
  await refresh();
  if (result.message) say(result.message);
});

// No answer outlasts the dialog.
dialog.addEventListener("close", () => dialog.open || dialog.replaceChildren());

function beginInPage(isAgain) {
  const template = document.querySelector("#plan-here > template");
  if (!template) return;
  if (isAgain) say("The host or its type has changed, so the form has begun anew. Check each choice.", true);
  template.replaceWith(template.content);
  check(byId("plan-form"));
}
beginInPage();
let hadPlan = false;
byId("main").addEventListener("refreshing", () => { hadPlan = Boolean(byId("plan-here")); });
byId("main").addEventListener("refreshed", () => beginInPage(hadPlan));
