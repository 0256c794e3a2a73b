// The hosts that are selected on the grid, for a rebuild of several.

import { follow } from "../events/live.js";
import { byId, setText } from "../common/view.js";

// A filter takes a tile away, but not out of the selection.
const chosen = new Set();

const picks = () => [...byId("hosts").querySelectorAll("[data-part=pick]")];

function setChosen(pick, on) {
  const { host } = pick.closest(".tile").dataset;
  pick.checked = on;
  if (on) chosen.add(Number(host));
  else chosen.delete(Number(host));
}

export function showSelection() {
  const shown = picks();
  for (const pick of shown) pick.checked = chosen.has(Number(pick.closest(".tile").dataset.host));
  byId("selection").hidden = chosen.size === 0;
  setText(byId("selected"), `${chosen.size} selected`);
  byId("open-bulk").dataset.request = JSON.stringify({ hosts: [...chosen] });
  const all = byId("pick-all");
  all.checked = shown.length > 0 && shown.every(({ checked }) => checked);
  all.indeterminate = !all.checked && chosen.size > 0;
}

export function wireSelection() {
  byId("hosts").addEventListener("change", ({ target }) => {
    setChosen(target, target.checked);
    showSelection();
  });
  byId("pick-all").addEventListener("change", ({ target }) => {
    for (const pick of picks()) setChosen(pick, target.checked);
    showSelection();
  });
  byId("clear-selection").addEventListener("click", () => {
    chosen.clear();
    showSelection();
    byId("pick-all").focus();
  });
  document.addEventListener("started", ({ detail }) => {
    for (const { host_id: id } of detail.operations ?? []) chosen.delete(id);
  });
  follow(({ event, host_id: id }) => event === "host.removed" && chosen.delete(id));
  // A browser that goes back restores ticked boxes.
  for (const pick of picks()) if (pick.checked) setChosen(pick, true);
  showSelection();
}
