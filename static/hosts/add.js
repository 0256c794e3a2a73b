// The page Add to cluster: waits for the inspection, then installs what it has shown.

import { Problem, post } from "../common/api.js";
import { addressOf, saveForm, sentence, wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId, prose, setText } from "../common/view.js";

const main = byId("main");
const path = `/api/hosts/${main.dataset.host}`;
const TYPING_MS = 400;
let checked = "";
let timer = 0;

const system = () => byId("add-system").selectedOptions[0].dataset;
const disks = (which = "") => [...byId("add-disks").querySelectorAll(`input${which}`)];
const element = (name, properties) => Object.assign(document.createElement(name), properties);

function request() {
  const form = byId("add-form");
  const value = (name) => form.elements[name]?.value.trim();
  const address = addressOf(form);
  return {
    inspection: Number(form.querySelector("[data-inspection]").dataset.inspection),
    hostname: value("hostname"),
    address,
    dhcp: !address,
    filesystem: system().filesystem,
    raid: system().raid || undefined,
    disks: disks(":checked").map((disk) => disk.value),
    new_cluster: value("new_cluster") || undefined,
    subscription: Boolean(value("new_cluster") && value("subscription")) || undefined,
    accept_untested: new FormData(form).getAll("accept_untested"),
    network_like: new FormData(form).get("network_like") ?? undefined,
  };
}

// A change of the file system never selects another disk.
function showDisks() {
  const count = Number(system().count);
  if (count === 1) for (const disk of disks(":checked").slice(1)) disk.checked = false;
  for (const disk of disks()) Object.assign(disk, { type: count > 1 ? "checkbox" : "radio", name: "disks" });
  const wanted = count > 1 ? `${count} disks` : "the disk";
  setText(byId("add-disks").querySelector("legend"), `Select ${wanted} to erase and install on`);
  disks()[0].setCustomValidity(disks(":checked").length === count ? "" : `Select ${wanted} to install on.`);
}

// A disk with data is only erased after the name was typed.
function showGesture() {
  const chosen = disks(":checked");
  byId("add-erased").hidden = !chosen.length;
  byId("add-erased").querySelector("ul").replaceChildren(...chosen.map((disk) =>
    element("li", { textContent: disk.labels[0].innerText.replace("\n", ": ") })));
  const name = request().hostname;
  const erases = chosen.some((disk) => "hasData" in disk.dataset);
  byId("add-erases").hidden = !erases;
  Object.assign(byId("add-typed"), { disabled: !erases, title: name, pattern: name.replace(/[^A-Za-z0-9]/g, ".") });
  if (!byId("add-typed").validity.patternMismatch) byId("add-typed").setCustomValidity("");
  setText(byId("add-erases").querySelector("code"), name);
}

// The choices for a new cluster change no warning.
const subject = (wanted) => JSON.stringify({ ...wanted, new_cluster: undefined, subscription: undefined });

// The plan is only current with a selected disk, and the note says why none is selected.
function showPlanOrNote() {
  const isSelected = disks(":checked").length > 0;
  byId("add-plan").parentElement.hidden = !isSelected || !byId("add-plan").children.length;
  byId("add-disks-note")?.toggleAttribute("hidden", isSelected);
}

function showPlan(rows) {
  byId("add-plan").replaceChildren(...rows.flatMap(({ label, value, source }) => {
    const text = element("dd", { textContent: `${value} ` });
    text.append(element("span", { className: "hint", textContent: `· ${source}` }));
    return [element("dt", { textContent: label }), text];
  }));
  showPlanOrNote();
}

// The blank disks that the plan shows for new data pools.
let poolDisks = [];

function showWarnings({ checks = [], untested = [], network, plan = [], pool_disks: shown = [] }) {
  showPlan(plan);
  poolDisks = shown;
  if (network) {
    byId("add-network-like").value = network.like;
    setText(byId("add-network-like").labels[0], `Use this network. ${network.message}`);
  }
  byId("add-network").hidden = !network && !byId("add-network-like").checked;
  byId("add-warnings").replaceChildren(...checks.filter(({ name }) => name !== "links" || !network || byId("add-network-like").checked).map(({ message, advice }) => {
    const note = element("p", { className: "note" });
    note.append(...prose(`${message} ${advice}`));
    return note;
  }));
  byId("add-subnet").hidden = !checks.some(({ name }) => name === "subnet");
  byId("add-untested").hidden = !untested.length;
  for (const box of byId("add-untested").querySelectorAll("input")) box.parentElement.hidden = !untested.includes(box.value);
}

async function check(wanted) {
  const mine = checked = subject(wanted);
  let report = {};
  try {
    report = await post(`${path}/install?dry_run=true`, wanted);
    return report.checks;
  } finally {
    if (mine === checked && byId("add-form")) showWarnings(report);
  }
}

// The problem with the label of its field, in place of the name in the API.
function inWords({ errors: [first], field, message }) {
  const label = byId("add-form").elements[field]?.labels?.[0];
  return first && label ? `${label.textContent}: ${sentence(first.detail)}` : message;
}

async function checkChanges() {
  const wanted = byId("add-form") && request();
  if (!wanted?.hostname || !wanted.disks.length || checked === subject(wanted)) return;
  await check(wanted).catch((problem) => {
    if (!(problem instanceof Problem)) throw problem;
    // Without this, a refused request would look like one without warnings.
    if (checked === subject(wanted) && byId("add-form")) showWarnings({ checks: [{ message: inWords(problem), advice: "" }] });
  });
}

function update({ target } = {}) {
  if (!byId("add-form")) return;
  if (target?.name?.startsWith("address.")) byId("add-anyway").checked = false;
  showDisks();
  showGesture();
  showPlanOrNote();
  clearTimeout(timer);
  timer = setTimeout(checkChanges, target?.type === "text" ? TYPING_MS : 0);
}

main.addEventListener("input", update);
main.addEventListener("refreshed", update);
update();

wireForm("inspect-form", async () => {
  await post(`${path}/inspect`, {});
  setTimeout(refresh);
});

wireForm("cancel-inspection-form", async () => {
  await post(`/api/operations/${byId("cancel-inspection-form").dataset.operation}/cancel`, {});
  setTimeout(refresh);
});

wireForm("add-form", async () => {
  const wanted = request();
  const seenDisks = String(poolDisks);
  // A quick user may not have seen the warning yet.
  const checks = await check(wanted);
  if (checks.some(({ name }) => name === "subnet") && !byId("add-anyway").checked) {
    throw new Problem(0, "Correct the address, or confirm that you want to use it anyway.");
  }
  const lacksLink = checks.some(({ name, result }) => name === "links" && result !== "warning");
  if (lacksLink && !byId("add-network").hidden && !wanted.network_like) throw new Problem(0, "Tick “Use this network”. Without it, the host cannot join the cluster.");
  if (String(poolDisks) !== seenDisks) throw new Problem(0, "The plan now has the disks of a data pool. Check them, and press Install again.");
  const operation = await saveForm("add-form", "POST", `${path}/install`, { ...wanted, pool_disks: poolDisks });
  location.assign(`/ops/${operation.id}`);
});
