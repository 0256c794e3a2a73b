// Rebuild several hosts: selected on the grid, checked one by one, confirmed together.

import { Problem, get, post } from "../common/api.js";
import { openDialog, showPasswordProblem, wireForm } from "../common/forms.js";
import { follow } from "../events/live.js";
import { blank, byId, part, setText } from "../common/view.js";

const AT_ONCE = 2;
const form = byId("bulk-form");
// Names by id. A filter takes a tile away, but not out of the selection.
const chosen = new Map();

let run = 0;
let allowed = [];
let cluster = null;

const picks = () => [...byId("hosts").querySelectorAll("[data-part=pick]")];

function setChosen(pick, on) {
  const { host } = pick.closest(".tile").dataset;
  pick.checked = on;
  if (on) chosen.set(Number(host), pick.closest(".tile").querySelector("h3").textContent);
  else chosen.delete(Number(host));
}

export function showSelection() {
  const shown = picks();
  for (const pick of shown) pick.checked = chosen.has(Number(pick.closest(".tile").dataset.host));
  byId("selection").hidden = chosen.size === 0;
  setText(byId("selected"), `${chosen.size} selected`);
  const all = byId("pick-all");
  all.checked = shown.length > 0 && shown.every(({ checked }) => checked);
  all.indeterminate = !all.checked && chosen.size > 0;
}

function row([id, hostname]) {
  const found = blank("blank-bulk").querySelector("li");
  found.dataset.host = id;
  setText(part(found, "bulk-host"), hostname);
  return found;
}

const rowOf = (id) => byId("bulk-hosts").querySelector(`[data-host="${Number(id)}"]`);
const words = (count) => (count === 1 ? "1 host" : `${count} hosts`);
const password = () => form.elements.cluster_password?.value || undefined;

function say(id, result, sentence) {
  rowOf(id).dataset.result = result;
  setText(part(rowOf(id), "bulk-said"), sentence);
}

// What blocks the rebuild and how to fix it, or else the warnings.
function why(checks) {
  const blocking = checks.filter(({ result }) => result === "blocked" || result === "unknown");
  const warnings = checks.filter(({ result, note }) => result === "warning" && !note);
  // The advice about guests names choices that only the host's own dialog has.
  const explained = ({ name, message, advice }) => [message, name === "guests" ? "For its guests, use Rebuild on its own page." : advice];
  return (blocking.length ? blocking.flatMap(explained) : warnings.map(({ message }) => message))
    .filter(Boolean).join(" ");
}

// Blocked hosts are left out. To force one, use its own page.
function judge(id, { verdict, disks, checks }) {
  const notes = checks.filter(({ note }) => note).map(({ message }) => message);
  const words = { ok: "OK", warning: [why(checks) && `Warning: ${why(checks)}`, ...notes].join(" ").trim() };
  const goes = verdict in words;
  setText(part(rowOf(id), "bulk-disks"), goes ? `erases ${disks.join("; ")}` : "");
  say(id, verdict === "warning" && !why(checks) ? "note" : verdict, words[verdict] ?? `Left out: ${why(checks)}`);
  return goes;
}

// What the user types: for a whole cluster, its name.
function confirmation() {
  const names = allowed.map((id) => chosen.get(id)?.toLowerCase());
  const isWhole = cluster?.members.length && cluster.members.every(({ name }) => names.includes(name.toLowerCase()));
  return isWhole ? cluster.name : `rebuild ${allowed.length}`;
}

function showAllowed() {
  const button = byId("bulk-go");
  button.toggleAttribute("data-blocked", allowed.length === 0);
  button.disabled = allowed.length === 0;
  byId("bulk-typed").hidden = allowed.length === 0;
  for (const place of form.querySelectorAll('[data-part="bulk-words"]')) setText(place, confirmation());
}

async function checkAll() {
  const mine = ++run;
  allowed = [];
  showAllowed();
  showPasswordProblem(form);
  // Rebuilds that have started stay listed.
  const begun = byId("bulk-hosts").querySelectorAll("[data-result=begun]");
  byId("bulk-hosts").replaceChildren(...begun, ...[...chosen].map(row));
  setText(byId("bulk-verdict"), `Checking ${words(chosen.size)}…`);
  const asked = [...chosen.keys()];
  const waiting = [...asked];
  const found = [];
  async function work() {
    for (let id = waiting.shift(); id !== undefined; id = waiting.shift()) {
      let goes = false;
      try {
        const preflight = await post(`/api/hosts/${id}/rebuild?dry_run=true`, { cluster_password: password() });
        if (mine !== run) return;
        goes = judge(id, preflight);
      } catch (problem) {
        if (!(problem instanceof Problem)) throw problem;
        if (mine !== run) return;
        say(id, "blocked", `Left out: ${problem.message}`);
        showPasswordProblem(form, problem);
      }
      if (goes) found.push(id);
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  cluster = await get("/api/cluster").catch(() => cluster);
  if (mine !== run) return;
  allowed = asked.filter((id) => found.includes(id));
  const left = asked.length - allowed.length;
  setText(byId("bulk-verdict"), `${words(allowed.length)} will be rebuilt${left ? `, ${left} left out` : ""}.`);
  showAllowed();
}

// One after the other. If one is refused, the others still start.
async function rebuild({ typed, cluster_password: secret, test_minutes: minutes, trust_first_machine: trust }) {
  if (typed.trim() !== confirmation()) {
    throw new Problem(0, `Type “${confirmation()}” to confirm.`, "typed");
  }
  const request = { cluster_password: secret || undefined, test_minutes: Number(minutes), trust_first_machine: Boolean(trust) };
  let begun = 0;
  let id;
  while ((id = allowed.shift()) !== undefined) {
    try {
      const operation = await post(`/api/hosts/${id}/rebuild`, request);
      begun += 1;
      say(id, "begun", "Started:");
      const link = part(rowOf(id), "bulk-operation");
      link.href = `/ops/${operation.id}`;
      link.hidden = false;
      setText(link, `operation ${operation.id}`);
      chosen.delete(id);
    } catch (problem) {
      if (!(problem instanceof Problem)) throw problem;
      if (problem.field === "cluster_password") {
        allowed.unshift(id);
        showAllowed();
        throw problem;
      }
      say(id, "blocked", `Not started: ${problem.message}`);
    }
  }
  setText(byId("bulk-verdict"), `${begun === 1 ? "1 rebuild" : `${begun} rebuilds`} started.`);
  showAllowed();
  showSelection();
}

export function wireBulk() {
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
  byId("open-bulk").addEventListener("click", () => {
    setText(part(form, "bulk-count"), words(chosen.size));
    byId("bulk-hosts").replaceChildren();
    openDialog(byId("bulk-dialog"));
    checkAll();
  });
  // Discards checks that are still running.
  byId("bulk-dialog").addEventListener("close", () => { run += 1; });
  // Some hosts may have been left out because the password was missing.
  form.elements.cluster_password?.addEventListener("change", () => {
    if (form.getAttribute("aria-busy") !== "true" && allowed.length < chosen.size) checkAll();
  });
  wireForm("bulk-form", rebuild);
  follow(({ event, host_id: id }) => event === "host.removed" && chosen.delete(id));
  // A browser that goes back restores ticked boxes.
  for (const pick of picks()) if (pick.checked) setChosen(pick, true);
  showSelection();
}
