// The login to a system that the owner has installed. The password is only sent with a confirmed fingerprint.

import { Problem, post } from "../common/api.js";
import { byId, prose, setText } from "../common/view.js";

// `step` is `address`, `login` or `confirmed`. Only the last one gives the form its field `onto`.
function show(step, message = "", system = "") {
  byId("onto").dataset.step = step;
  byId("onto-system").value = system;
  byId("onto-password").value = "";
  byId("onto-login").hidden = step !== "login";
  byId("onto-problem").hidden = !message;
  byId("onto-problem").replaceChildren(...prose(message));
  if (message) byId("onto-problem").scrollIntoView({ block: "nearest" });
}

const checkAgain = () => byId("onto-system").dispatchEvent(new Event("change", { bubbles: true }));

function forget() {
  const wasConfirmed = byId("onto-system").value;
  show("address");
  if (wasConfirmed) checkAgain();
}

async function find(button) {
  forget();
  const typed = byId("onto-address").value;
  button.disabled = true;
  try {
    const { advice, address, fingerprint } = await post("/api/fresh-system/fingerprint", { address: typed });
    if (!button.isConnected || typed !== byId("onto-address").value) return;
    byId("onto").dataset.address = address;
    byId("onto-advice").replaceChildren(...prose(advice));
    setText(byId("onto-fingerprint"), fingerprint);
    byId("onto-fold").open = false;
    show("login");
    byId("onto-password").focus();
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
    if (button.isConnected) show("address", problem.message);
  } finally {
    button.disabled = false;
  }
}

function confirm() {
  const password = byId("onto-password").value;
  if (!password) return show("login", "Enter the root password.");
  show("confirmed", "", JSON.stringify({ address: byId("onto").dataset.address, fingerprint: byId("onto-fingerprint").textContent, password }));
  checkAgain();
}

document.addEventListener("click", ({ target }) => {
  if (target.id === "onto-find") find(target);
  else if (target.id === "onto-confirm") confirm();
});
document.addEventListener("input", ({ target }) => target.id === "onto-address" && forget());
document.addEventListener("keydown", (event) => {
  if (event.key !== "Enter" || !event.target.matches("#onto input")) return;
  event.preventDefault();
  event.target.nextElementSibling.click();
});

// Asks again for the part of the login that provd has refused.
document.addEventListener("refused", ({ detail: { field, message } }) => {
  if (!field?.startsWith("onto.")) return;
  show(field === "onto.password" ? "login" : "address", message);
  byId(field === "onto.password" ? "onto-password" : "onto-address").focus();
});
