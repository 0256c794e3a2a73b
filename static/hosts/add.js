// The page Add to cluster: waits for the inspection, then installs what it has shown.

import { Problem, post } from "../common/api.js";
import { selected, wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";

const main = byId("main");
const path = `/api/hosts/${main.dataset.host}`;
// The form itself answers these checks of a rebuild.
const ANSWERED = ["address", "identity", "name"];
let checked = "";

// A disk with data is only erased after the name was typed.
function showGesture() {
  const form = byId("add-form");
  if (!form) return;
  const name = form.elements.hostname.value.trim();
  const erases = Boolean(form.querySelector("[data-has-data]:checked"));
  byId("add-erases").hidden = !erases;
  Object.assign(byId("add-typed"), { disabled: !erases, title: name, pattern: name.replace(/[^A-Za-z0-9]/g, ".") });
  setText(byId("add-erases").querySelector("code"), name);
  showWarnings(selected(Object.fromEntries(new FormData(form)), "disk-"));
}

async function showWarnings(disks) {
  if (!disks.length || checked === String(disks)) return;
  const mine = checked = String(disks);
  let checks = [];
  try {
    ({ checks } = await post(`${path}/rebuild?dry_run=true`, { disks }));
  } catch (problem) {
    // Install runs the same checks, and shows the problem.
    if (!(problem instanceof Problem)) throw problem;
  }
  if (mine !== checked) return;
  const shown = checks.filter(({ name, result }) => result !== "ok" && !ANSWERED.includes(name));
  byId("add-warnings")?.replaceChildren(...shown.map(({ message, advice }) =>
    Object.assign(document.createElement("p"), { className: "note", textContent: `${message} ${advice}` })));
}

main.addEventListener("input", showGesture);
main.addEventListener("refreshed", showGesture);
showGesture();

wireForm("inspect-form", async () => {
  await post(`${path}/inspect`, {});
  checked = "";
  setTimeout(refresh);
});

wireForm("cancel-inspection-form", async () => {
  await post(`/api/operations/${byId("cancel-inspection-form").dataset.operation}/cancel`, {});
  setTimeout(refresh);
});

wireForm("add-form", async (fields) => {
  const [cidr, gateway, dns] = ["cidr", "gateway", "dns"].map((name) => fields[`address.${name}`].trim());
  const operation = await post(`${path}/install`, {
    inspection: Number(byId("add-form").dataset.inspection),
    hostname: fields.hostname,
    address: cidr ? { cidr, gateway, dns } : undefined,
    disks: selected(fields, "disk-"),
    new_cluster: fields.new_cluster?.trim() || undefined,
  });
  location.assign(`/ops/${operation.id}`);
});
