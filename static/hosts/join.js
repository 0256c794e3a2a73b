// The page that adds a system from a USB stick: provd sends the form again after each change.

import { Problem, fragment, post } from "../common/api.js";
import { addressOf, showAtField, wireForm } from "../common/forms.js";
import { merge } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";
import { onto, showLoginProblem, wireOnto } from "./manual-install.js";

const PATH = "/api/fresh-system/join";
let checks = 0;

function request() {
  const data = new FormData(byId("join-form"));
  const [hostname, server_type] = ["hostname", "server_type"].map((name) => data.get(name)?.trim() || undefined);
  const address = addressOf(byId("join-form"));
  return { onto: onto(), hostname, server_type, address, accept_untested: data.getAll("accept_untested") };
}

function say(message, verdict) {
  setText(byId("join-verdict"), message);
  byId("join-verdict").dataset.verdict = verdict;
}

async function check() {
  if (!onto()) return;
  const mine = ++checks;
  byId("join-go").disabled = true;
  say("Checking…", "");
  showAtField(byId("join-form"));
  try {
    const html = await fragment("POST", `${PATH}?dry_run=true`, request());
    if (mine === checks) merge(byId("join-form"), html);
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
    if (mine !== checks) return;
    say(showAtField(byId("join-form"), problem) ? "Correct the marked field." : problem.message, "blocked");
    showLoginProblem(problem);
  }
}

wireOnto(byId("join"), check);
byId("join").addEventListener("change", ({ target }) => target.name && check());
byId("join").addEventListener("click", ({ target }) => target.id === "join-again" && check());
wireForm("join-form", async () => {
  if (!onto()) return;
  const force = byId("join-form").dataset.overrides.split(",").filter(Boolean);
  const operation = await post(PATH, { ...request(), force });
  location.assign(`/ops/${operation.id}`);
});
