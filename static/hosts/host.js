// The page of one host.

import { Problem, call, fragment, get, post } from "../common/api.js";
import { attempt, say } from "../common/attempt.js";
import { isEntered, saveForm, wireForm } from "../common/forms.js";
import "../common/reveal.js";
import { follow } from "../events/live.js";
import { wireLeftovers } from "../operations/unfinished-steps.js";
import { wireGuestTasks } from "./guest-tasks.js";
import { wireInventory } from "./inventory.js";
import "./manual-install.js";
import { wireOutage } from "./outage.js";
import { wireProfile } from "./profile.js";
import { wireEdit } from "./edit.js";
import { merge, refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

const main = byId("main");
const id = Number(main.dataset.host);

// --- actions ---

// A blocked button says why. Captured, so that nothing else happens.
addEventListener("click", (event) => {
  const button = event.target.closest("#actions button");
  if (!button) return;
  const blocked = button.getAttribute("aria-disabled") === "true";
  const reasons = blocked ? button.getAttribute("aria-describedby").split(" ") : [];
  say(reasons.map((reason) => byId(reason).textContent.trim()).join(" "), blocked);
  if (blocked) event.stopPropagation();
}, { capture: true });

// --- power ---

// Where the form puts the address. Other drivers have too many settings for it, and stay as they are.
const PLACES = {
  ipmi: (address) => ({ address }),
  redfish: (address) => ({ url: address.includes("://") ? address : `https://${address}` }),
  amt: (address) => ({ url: address.includes("://") ? address : `http://${address}:16992` }),
};

main.addEventListener("click", ({ target }) => target.closest("[data-opens=power-dialog]") && showPower());

async function showPower() {
  const list = byId("power-state");
  list.replaceChildren(item("Asking for its state…"));
  try {
    const { drivers } = await get(`/api/hosts/${id}/power`);
    const states = drivers.map(({ name, state, problem }) => problem ?? `${name}: ${state}`);
    list.replaceChildren(...(states.length ? states : ["No power driver is set up."]).map(item));
  } catch (problem) {
    list.replaceChildren(item(problem.message));
  }
}

function item(words) {
  const line = document.createElement("li");
  line.textContent = words;
  return line;
}

wireForm("power-setup-form", async ({ driver, address, username, password }) => {
  if (!(driver in PLACES) && ["power-address", "power-username", "power-password"].map(byId).some(isEntered)) {
    throw new Problem(0, "Choose the driver that the address, user name and password are for.", "driver");
  }
  const { options } = await get(`/api/hosts/${id}`);
  const [first, ...others] = options.power ?? [];
  if (!driver) options.power = null;
  else if (driver in PLACES) {
    const before = first?.driver === driver ? first : {};
    options.power = [{ ...before, driver, username, password, ...PLACES[driver](address) }, ...others];
  }
  await saveForm("power-setup-form", "PATCH", `/api/hosts/${id}`, { options });
  byId("power-setup-dialog").close();
  await showPower();
});

wireForm("power-form", async ({ action }) => {
  const { message } = await post(`/api/hosts/${id}/power`, { action });
  byId("power-dialog").close();
  say(`${message}.`);
});

main.addEventListener("click", async ({ target }) => {
  if (!target.closest("[data-act=mark-ready]")) return;
  await attempt(() => post(`/api/hosts/${id}/ready`, {}));
  await refresh();
});

main.addEventListener("click", async ({ target }) => {
  if (!target.closest("[data-act=unprotect]")) return;
  await attempt(() => call("DELETE", `/api/hosts/${id}/protection`));
  await refresh();
});

main.addEventListener("click", async ({ target }) => {
  if (!target.closest("[data-act=snapshot]")) return;
  say("Reading its settings…");
  await attempt(async () => {
    await post(`/api/hosts/${id}/snapshots`, {});
    say("The configuration backup is up to date.");
  });
  await refresh();
});

wireForm("protect-form", async ({ reason }) => {
  await saveForm("protect-form", "PUT", `/api/hosts/${id}/protection`, { reason });
  byId("protect-dialog").close();
  await refresh();
});

wireEdit(id);
wireOutage(id);
wireProfile(id);
wireInventory(id);

// The API replaces all options of a host. Those that a form does not show stay as they are.
async function saveOptions(form, fields) {
  const { options } = await get(`/api/hosts/${id}`);
  for (const [name, value] of Object.entries(fields)) options[name] = value || null;
  await saveForm(form, "PATCH", `/api/hosts/${id}`, { options });
}

wireForm("product-form", async (fields) => {
  await saveOptions("product-form", fields);
  byId("product-dialog").close();
  await refresh();
  say("Saved. Applies from the next rebuild.");
});

wireForm("boot-form", async (fields) => {
  await saveOptions("boot-form", fields);
  byId("boot-dialog").close();
  await refresh();
  say("Saved. Applies from the machine's next start.");
});

wireForm("boot-once-form", async ({ minutes, switch_on: on, ...tool }) => {
  const request = { ...tool, minutes: Number(minutes), switch_on: Boolean(on) };
  const { program, power } = await call("PUT", `/api/hosts/${id}/boot-once`, request);
  byId("boot-once-dialog").close();
  await refresh();
  say(power ? `${power}.` : `Reboot the machine by PXE to start ${program}.`);
});

main.addEventListener("click", async ({ target }) => {
  if (!target.closest("[data-act=cancel-boot-once]")) return;
  await attempt(() => call("DELETE", `/api/hosts/${id}/boot-once`));
  await refresh();
  byId("more").querySelector("summary").focus();
});

wireLeftovers();
wireGuestTasks();

// --- the answer file ---

async function showAnswer() {
  if (!byId("answer").open) return;
  const place = byId("answer-file");
  if (!place.firstElementChild) place.append(document.createElement("div"));
  merge(place.firstElementChild, await fragment("GET", `/api/hosts/${id}/answer`));
}

// This event does not bubble.
main.addEventListener("toggle", ({ target }) => target.id === "answer" && showAnswer(), true);
showAnswer();
follow(({ event, host_id: host }) => host === id && event === "host.configured" && showAnswer());

// Links from elsewhere open the dialog at once.
function openLinked() {
  const wanted = byId(`open-${location.hash.slice(1)}`);
  if (!wanted || wanted.parentElement.closest("[hidden]")) return;
  history.replaceState(null, "", location.pathname);
  wanted.click();
}
openLinked();
addEventListener("hashchange", openLinked);
