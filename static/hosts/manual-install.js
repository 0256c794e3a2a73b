// The login to a system that the owner has installed. The password is only sent with a confirmed fingerprint.

import { Problem, fragment, post } from "../common/api.js";
import { parse } from "../events/refresh.js";
import { byId, prose, setText } from "../common/view.js";

let found;
let confirmed;

// The field `onto` of a request, if the owner has confirmed a system.
export const onto = () => confirmed;

function show(message = "") {
  byId("onto").toggleAttribute("data-confirmed", Boolean(confirmed));
  byId("onto-login").hidden = !found || Boolean(confirmed);
  byId("onto-problem").hidden = !message;
  byId("onto-problem").replaceChildren(...prose(message));
  if (message) byId("onto-problem").scrollIntoView({ block: "nearest" });
}

export function forgetOnto() {
  found = confirmed = undefined;
  byId("onto-password").value = "";
  show();
}

// Asks again for the part of the login that provd has refused.
export function showLoginProblem({ field, message }) {
  const part = /^onto\.(\w+)$/.exec(field)?.[1];
  if (!part) return;
  confirmed = undefined;
  if (part !== "password") found = undefined;
  show(message);
  byId(found ? "onto-password" : "onto-address").focus();
}

async function showingProblems(action) {
  try {
    await action();
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
    show(problem.message);
  }
}

export const loadSheet = (path) => showingProblems(async () => {
  const sheet = parse(await fragment("GET", path));
  byId("onto-sheet").replaceChildren(sheet);
  byId("onto-fold").open = true;
  byId("onto-address").value ||= sheet.dataset.address;
});

async function find() {
  forgetOnto();
  const typed = byId("onto-address").value;
  byId("onto-find").disabled = true;
  await showingProblems(async () => {
    const { advice, ...system } = await post("/api/fresh-system/fingerprint", { address: typed });
    if (typed !== byId("onto-address").value) return;
    found = system;
    byId("onto-advice").replaceChildren(...prose(advice));
    setText(byId("onto-fingerprint"), found.fingerprint);
    byId("onto-fold").open = false;
    show();
    byId("onto-password").focus();
  });
  byId("onto-find").disabled = false;
}

// `check` runs when the owner has confirmed a system.
export function wireOnto(root, check) {
  function confirm() {
    const field = byId("onto-password");
    if (!field.value) return show("Enter the root password.");
    confirmed = { ...found, password: field.value };
    field.value = "";
    show();
    return check();
  }

  root.addEventListener("click", ({ target: { id } }) => {
    if (id === "onto-find") find();
    else if (id === "onto-confirm") confirm();
  });
  root.addEventListener("input", ({ target }) => target.id === "onto-address" && forgetOnto());
  root.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || !event.target.matches("#onto input")) return;
    event.preventDefault();
    event.target.nextElementSibling.click();
  });
}
