// Keeps the page up to date. Whenever anything changes in provd, the page requests its own content and merges it
// into what it shows: focus, selection, scroll positions and open dialogs stay. No page selects events, because
// such a list falls behind. An unchanged page gets status 304.
//
// On <main>:
//   data-host                   the page ends when this host is removed
//   data-every                  seconds after which it is requested in any case
// In the content:
//   data-keep                   belongs to the scripts and is not changed here, unless the attribute gets another value

import { Problem } from "../common/api.js";
import { tick } from "../common/clock.js";
import { coalesced } from "../common/coalesced.js";
import { follow } from "./live.js";
import { Idiomorph } from "../vendor/idiomorph.js";

// Seconds. Results also become old while nothing happens.
const EVERY = 60;

const main = document.getElementById("main");
let etag = "";
let timer = 0;

// Attributes that hold what a reader has opened, typed, ticked or chosen.
const READERS = { open: "dialog, details", value: "input:not([type=checkbox], [type=radio]), textarea", checked: "input", selected: "option", "aria-invalid": "*", "aria-errormessage": "*" };

// Fields of a closed dialog get new defaults.
const isReaders = (name, element) => READERS[name] !== undefined && element.matches(READERS[name])
  && (name === "open" || !element.closest("dialog:not([open])"));

// A form stays as it is while it is sent, and catches up afterwards.
const sent = new MutationObserver(catchUp);

function catchUp() {
  etag = "";
  refresh();
}

function isBusy(element) {
  const form = element.matches("[data-keep]") ? element.querySelector("form") : element;
  if (!form?.matches("form[aria-busy=true]")) return false;
  if (main.contains(form)) sent.observe(form, { attributeFilter: ["aria-busy"] });
  return true;
}

// Idiomorph pairs elements without an id by their tag. A kept one must not swallow a new neighbour.
const isKept = (old, next) => old.matches("[data-keep]") && (old.id || next.matches("[data-keep]"))
  && old.dataset.keep === (next.dataset.keep ?? old.dataset.keep);

const morph = (element, next, stays = isReaders) => Idiomorph.morph(element, next, {
  callbacks: {
    beforeNodeMorphed: (old, other) => !(old instanceof Element && (isKept(old, other) || (old !== element && isBusy(old)))),
    beforeNodeRemoved: (old) => !(old instanceof Element && old.matches(".field-problem")),
    beforeAttributeUpdated: (name, old) => !stays(name, old),
  },
});

// The first element of HTML from provd.
export const parse = (html) => new DOMParser().parseFromString(html, "text/html").body.firstElementChild;

// Merges HTML from provd into `element`. `stays` tells which attributes of an element are not changed.
export function merge(element, html, stays) {
  const next = parse(html);
  tick(next);
  morph(element, next, stays);
}

// Removes the blank lines between the parts of a page. Idiomorph takes the one after a new part for the one after the
// next part. It would insert that part again, and a log in it would scroll to its beginning.
function removeBlanks(element) {
  for (const node of [...element.childNodes]) if (node instanceof Text && !node.data.trim()) node.remove();
}

const isRemoved = () => "removed" in main.dataset;

async function load() {
  if (isRemoved()) return;
  const { pathname, search } = location;
  const headers = { "X-Fragment": "main", "If-None-Match": etag };
  const response = await fetch(pathname + search, { cache: "no-store", redirect: "manual", headers }).catch(() => null);
  const html = await response?.text().catch(() => undefined);
  if (html === undefined || response.status >= 500) throw new Problem(0, "provd does not answer.");
  // Unchanged, signed out or removed.
  if (!response.ok || isRemoved()) return;
  const page = new DOMParser().parseFromString(html, "text/html");
  if (pathname + search !== location.pathname + location.search) return;
  etag = response.headers.get("ETag");
  const next = page.getElementById("main");
  main.dispatchEvent(new CustomEvent("refreshing", { detail: next }));
  tick(next);
  removeBlanks(main);
  removeBlanks(next);
  morph(main, next);
  Idiomorph.morph(document.getElementById("navigation"), page.getElementById("navigation"));
  document.title = page.title;
  main.dispatchEvent(new Event("refreshed"));
}

// Resolves when the page is up to date.
export const refresh = coalesced(() => load().finally(waitForNext));

function waitForNext() {
  clearTimeout(timer);
  timer = setTimeout(() => document.hidden || refresh(), 1000 * (main.dataset.every || EVERY));
}

// What the page showed last stays readable.
function showRemoved() {
  for (const dialog of document.querySelectorAll("dialog[open]")) dialog.close();
  document.getElementById("removed").hidden = false;
  main.dataset.removed = "";
}

follow(({ event, host_id: host }) => {
  if (event === "host.removed" && Number(main.dataset.host) === host) showRemoved();
  else refresh();
}, refresh);
document.addEventListener("changed", refresh);
// The fields of a dialog have kept their values while it was open.
document.addEventListener("close", catchUp, true);
document.addEventListener("visibilitychange", () => document.hidden || refresh());
waitForNext();
