// How a node differs from its profile.

import { fragment } from "../common/api.js";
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
  main.addEventListener("click", ({ target }) => target.closest("#refresh-drift") && compare(byId("drift")));
}
