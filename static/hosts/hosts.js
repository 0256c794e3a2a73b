// The page of all hosts.

import { call, post } from "../common/api.js";
import { attempt, say } from "../common/attempt.js";
import { showSelection, wireBulk } from "./bulk.js";
import { addMachine, chooseGuide } from "./first-steps.js";
import { openDialog, wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

const main = byId("main");
const filters = byId("filters");

// --- filters ---

// While somebody reads, tiles keep their places; new ones come last.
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
    const placeOf = ({ id }) => places.get(id) ?? places.size;
    const grid = next.querySelector("#hosts");
    grid.append(...[...grid.children].sort((a, b) => placeOf(a) - placeOf(b)));
  }
  reorder = false;
});
main.addEventListener("refreshed", showSelection);

// --- what can be done ---

function openRegister(mac, label) {
  openDialog(byId("register-dialog"));
  byId("register-mac").value = mac;
  byId("register-serial").value = label;
  byId(mac ? "register-type" : "register-mac").focus();
}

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

async function setIgnored(mac, method) {
  await attempt(() => call(method, `/api/sightings/${mac}/ignore`));
  await refresh();
  // The machine may have moved into the folded list.
  if (!document.activeElement.checkVisibility() || document.activeElement === document.body) {
    byId("ignored-section").querySelector("summary").focus();
  }
}

async function add(mac) {
  await attempt(() => addMachine(mac, main.querySelector(`[data-mac="${mac}"] select`)?.value));
  byId("told").scrollIntoView({ block: "center" });
}

const ACTIONS = {
  add: ({ mac }) => add(mac),
  register: ({ mac, label }) => openRegister(mac ?? "", label ?? ""),
  ignore: ({ mac }) => setIgnored(mac, "POST"),
  show: ({ mac }) => setIgnored(mac, "DELETE"),
  accept: ({ id }) => decideConcern(id, "accept"),
  reopen: ({ id }) => decideConcern(id, "reopen"),
  guide: ({ guide }) => chooseGuide(guide),
  resume: ({ operation }) => decide(operation, "resume"),
  cancel: ({ operation }) => decide(operation, "cancel"),
};

main.addEventListener("click", ({ target }) => {
  const button = target.closest("[data-act]");
  if (button) ACTIONS[button.dataset.act]({ ...button.closest("[data-mac]")?.dataset, ...button.dataset });
});

wireForm("register-form", async (fields) => {
  const fixed = {};
  for (const name of ["cidr", "gateway", "dns"]) {
    const value = fields[`options.address.${name}`];
    if (value) fixed[name] = value;
  }
  const { mac, server_type: type, hostname, serial, "options.product": product } = fields;
  const wanted = { mac, server_type: type, hostname, serial, options: { product: product || null } };
  if (Object.keys(fixed).length) wanted.options.address = fixed;
  const host = await post("/api/hosts", wanted);
  byId("register-dialog").close();
  say(`${host.hostname} is registered. Open its page to rebuild it.`);
  await refresh();
  document.querySelector(`#host-${host.id} h3 a`)?.focus();
});

wireBulk();
if (location.hash === "#search") byId("search").focus();
