// The activity drawer at the bottom of every page: the last hundred lines.

import { fragment } from "./api.js";
import { coalesced } from "./coalesced.js";
import { follow } from "../events/live.js";
import { merge } from "../events/refresh.js";
import { byId } from "./view.js";

const STATE = "drawer";

const drawer = byId("drawer");
const toggle = byId("drawer-toggle");

// What had the focus before the keyboard opened the drawer.
let before = null;

const fill = coalesced(async () => {
  merge(byId("drawer-lines"), await fragment("GET", `/api/activity?limit=${drawer.dataset.limit}`));
});

function show(open) {
  drawer.dataset.open = open ? "yes" : "no";
  toggle.setAttribute("aria-expanded", String(open));
  byId("drawer-body").hidden = !open;
  if (open) fill();
}

function remember(open) {
  show(open);
  try {
    sessionStorage.setItem(STATE, open ? "open" : "");
  } catch (error) {
    console.warn(error);
  }
}

function remembered() {
  try {
    return sessionStorage.getItem(STATE) === "open";
  } catch {
    return false;
  }
}

const isOpen = () => drawer.dataset.open === "yes";

// From the keyboard: moves the focus into the drawer, and back when it closes.
export function toggleDrawer() {
  if (isOpen()) return close();
  before = document.activeElement;
  remember(true);
  byId("drawer-scroll").focus({ preventScroll: true });
}

function close() {
  const inside = drawer.contains(document.activeElement);
  remember(false);
  if (!inside) return;
  const back = before?.isConnected && before !== document.body && !drawer.contains(before) ? before : toggle;
  before = null;
  back.focus();
}

export function wireDrawer() {
  toggle.addEventListener("click", () => remember(!isOpen()));
  drawer.addEventListener("keydown", (event) => {
    if (event.key !== "Escape" || !isOpen()) return;
    event.preventDefault();
    close();
  });
  byId("drawer-level").addEventListener("change", ({ target }) => {
    byId("drawer-scroll").dataset.show = target.value;
  });
  const update = () => isOpen() && fill();
  follow(update, update);
  show(remembered());
}
