// How a node differs from its profile, in the card and in the dialog that applies it.

import { fragment, post } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { byId } from "../common/view.js";
import { parse } from "../events/refresh.js";

function hint(words, kind = "hint") {
  const line = document.createElement("p");
  line.className = kind;
  line.textContent = words;
  return line;
}

export function wireProfile(id) {
  const main = byId("main");

  // Only the newest request of a place shows its answer.
  async function compare(place) {
    const waiting = hint("Comparing the node with its profile…");
    place.replaceChildren(waiting);
    try {
      waiting.replaceWith(parse(await fragment("GET", `/api/hosts/${id}/drift`)));
    } catch (problem) {
      waiting.replaceWith(hint(problem.message, "note"));
    }
  }

  // The card is absent while an operation runs, and comes back empty.
  function fillCard() {
    if (byId("drift")?.childElementCount === 0) compare(byId("drift"));
  }

  fillCard();
  main.addEventListener("refreshed", fillCard);
  main.addEventListener("click", ({ target }) => {
    if (target.closest("#refresh-drift")) compare(byId("drift"));
    if (target.closest("[data-opens=profile-dialog]")) compare(byId("profile-plan"));
  });

  wireForm("profile-form", async () => {
    const shown = byId("profile-plan").firstElementChild?.dataset.poolDisks ?? "";
    const operation = await post(`/api/hosts/${id}/apply-profile`, { pool_disks: shown.split(" ").filter(Boolean) });
    location.assign(`/ops/${operation.id}`);
  });
}
