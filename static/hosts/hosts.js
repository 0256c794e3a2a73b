// The Overview.

import { post } from "../common/api.js";
import { attempt } from "../common/attempt.js";
import { showSelection, wireSelection } from "./selection.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

const main = byId("main");
const filters = byId("filters");

// --- filters ---

// While somebody reads, tiles keep their places; new ones come last. Only a node that dies moves to the front.
let reorder = false;

function choose(address) {
  reorder = true;
  history.replaceState(null, "", address);
  return refresh();
}

function chooseFromForm() {
  const chosen = [...new FormData(filters)].filter(([, value]) => value);
  document.cookie = `view=${filters.elements.view.value}; path=/; max-age=31536000; samesite=strict`;
  return choose(`/?${new URLSearchParams(chosen)}`);
}

filters.addEventListener("input", ({ target }) => target.name && chooseFromForm());
filters.addEventListener("submit", (event) => {
  event.preventDefault();
  chooseFromForm();
});

main.addEventListener("click", (event) => {
  const link = event.target.closest(".chips [data-group], #none-shown a");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  if (link.closest("#none-shown")) filters.elements.q.value = filters.elements.type.value = "";
  filters.elements.show.value = link.dataset.group ?? "";
  chooseFromForm();
});

document.addEventListener("visibilitychange", () => { reorder ||= document.hidden; });

main.addEventListener("refreshing", ({ detail: next }) => {
  if (!reorder) {
    const places = new Map([...byId("hosts").children].map(({ id }, place) => [id, place]));
    const placeOf = ({ id, dataset }) => (dataset.group === "offline" && !filters.elements.sort.value ? -1 : places.get(id) ?? places.size);
    const grid = next.querySelector("#hosts");
    grid.append(...[...grid.children].sort((a, b) => placeOf(a) - placeOf(b)));
  }
  reorder = false;
});
main.addEventListener("refreshed", showSelection);

// --- what can be done ---

async function decide(operation, decision) {
  await attempt(() => post(`/api/operations/${operation}/${decision}`, {}));
  await refresh();
  main.focus();
}

async function decideConcern(id, decision) {
  await attempt(() => post(`/api/health/${decision}`, { id }));
  await refresh();
  main.focus();
}

const ACTIONS = {
  accept: ({ id }) => decideConcern(id, "accept"),
  reopen: ({ id }) => decideConcern(id, "reopen"),
  resume: ({ operation }) => decide(operation, "resume"),
  cancel: ({ operation }) => decide(operation, "cancel"),
};

main.addEventListener("click", ({ target }) => {
  const button = target.closest("[data-act]");
  if (button) ACTIONS[button.dataset.act](button.dataset);
});

wireSelection();
if (location.hash === "#search") {
  byId("host-tools").open = true;
  byId("search").focus();
}
