// Keeps the page up to date. When something happens that the page is about, it requests its own content from
// provd and merges it into what it shows: focus, selection, scroll positions and open dialogs stay.
//
// <main> says what the page is about:
//   data-host, data-operation   events of this one only
//   data-events                 events whose names begin with one of these words
//   data-every                  seconds after which it is requested in any case
// In the content:
//   data-keep                   belongs to the scripts and is never changed here

import { Problem } from "../common/api.js";
import { tick } from "../common/clock.js";
import { coalesced } from "../common/coalesced.js";
import { follow } from "./live.js";
import { Idiomorph } from "../vendor/idiomorph.js";

const main = document.getElementById("main");
let etag = "";
let timer = 0;

// Attributes that hold what a reader has opened, typed, ticked or chosen.
const READERS = { open: "dialog, details", value: "input:not([type=checkbox], [type=radio]), textarea", checked: "input", selected: "option", "aria-invalid": "*" };

// Fields of a closed dialog get new defaults.
const isReaders = (name, element) => READERS[name] !== undefined && element.matches(READERS[name])
  && (name === "open" || !element.closest("dialog:not([open])"));

// A form stays as it is while it is sent, and catches up afterwards.
const sent = new MutationObserver(() => {
  etag = "";
  refresh();
});

function isBusy(element) {
  if (!element.matches("form[aria-busy=true]")) return false;
  if (main.contains(element)) sent.observe(element, { attributeFilter: ["aria-busy"] });
  return true;
}

const MORPH = {
  callbacks: {
    beforeNodeMorphed: (old) => !(old instanceof Element && (old.matches("[data-keep]") || isBusy(old))),
    beforeNodeRemoved: (old) => !(old instanceof Element && old.matches(".field-problem")),
    beforeAttributeUpdated: (name, element) => !isReaders(name, element),
  },
};

// The first element of HTML from provd.
export const parse = (html) => new DOMParser().parseFromString(html, "text/html").body.firstElementChild;

// Merges HTML from provd into `element`.
export function merge(element, html) {
  const next = parse(html);
  tick(next);
  Idiomorph.morph(element, next, MORPH);
}

// Removes the blank lines between the parts of a page. Idiomorph takes the one after a new part for the one after the
// next part. It would insert that part again, and a log in it would scroll to its beginning.
function removeBlanks(element) {
  for (const node of [...element.childNodes]) if (node instanceof Text && !node.data.trim()) node.remove();
}

async function load() {
  const { pathname, search } = location;
  const headers = { "X-Fragment": "main", "If-None-Match": etag };
  const response = await fetch(pathname + search, { cache: "no-store", redirect: "manual", headers }).catch(() => null);
  const html = await response?.text().catch(() => undefined);
  if (html === undefined || response.status >= 500) throw new Problem(0, "provd does not answer.");
  // Unchanged, signed out or removed.
  if (!response.ok) return;
  const page = new DOMParser().parseFromString(html, "text/html");
  if (pathname + search !== location.pathname + location.search) return;
  etag = response.headers.get("ETag");
  const next = page.getElementById("main");
  main.dispatchEvent(new CustomEvent("refreshing", { detail: next }));
  tick(next);
  removeBlanks(main);
  removeBlanks(next);
  Idiomorph.morph(main, next, MORPH);
  Idiomorph.morph(document.getElementById("navigation"), page.getElementById("navigation"));
  document.title = page.title;
  main.dispatchEvent(new Event("refreshed"));
}

// Resolves when the page is up to date.
export const refresh = coalesced(() => load().finally(waitForNext));

function waitForNext() {
  clearTimeout(timer);
  if (main.dataset.every) timer = setTimeout(() => document.hidden || refresh(), 1000 * main.dataset.every);
}

function concerns({ event, host_id: host, operation_id: operation }) {
  const { dataset } = main;
  return (!dataset.host || Number(dataset.host) === host)
    && (!dataset.operation || Number(dataset.operation) === operation)
    && (!dataset.events || dataset.events.split(" ").some((name) => event.startsWith(name)));
}

// What the page showed last stays readable.
function showRemoved() {
  for (const dialog of document.querySelectorAll("dialog[open]")) dialog.close();
  document.getElementById("removed").hidden = false;
  main.dataset.removed = "";
}

follow((activity) => {
  if (!concerns(activity)) return;
  if (main.dataset.host && activity.event === "host.removed") showRemoved();
  else refresh();
}, refresh);
document.addEventListener("visibilitychange", () => document.hidden || refresh());
waitForNext();
