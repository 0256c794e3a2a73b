// Durations that tick, and times in the reader's time zone. They use the server's clock, not the browser's.
//
//   data-since, data-until   the duration
//   data-due                 the time left
//   data-begun               estimated progress (with data-before and data-usual in seconds)
//   data-moment              the time in `datetime`: "ago", "day", "minute", "clock" (with seconds) or "full" (with the date)
//   data-own-zone            the reader's time zone, as the placeholder of a field

import { duration, pace } from "./durations.js";

export { duration };

const ahead = Date.parse(document.body.dataset.now) - Date.now();

const minute = new Intl.DateTimeFormat([], { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const clock = new Intl.DateTimeFormat([], { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
const day = new Intl.DateTimeFormat([], { day: "numeric", month: "short", hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const thisYear = new Intl.DateTimeFormat([], { day: "numeric", month: "short" });
const otherYear = new Intl.DateTimeFormat([], { dateStyle: "medium" });
const full = new Intl.DateTimeFormat([], { dateStyle: "medium", timeStyle: "medium", hourCycle: "h23" });

const ownZone = full.resolvedOptions().timeZone;

// The fields of a request for the time window in a form, if it has one.
export const timeWindow = ({ window, timezone }) => window.trim() ? { window, timezone: timezone.trim() || ownZone } : {};

export const now = () => Date.now() + ahead;

export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

function showSince(element) {
  const { since, until } = element.dataset;
  setText(element, since ? duration((until ? Date.parse(until) : now()) - Date.parse(since)) : "");
}

function showDue(element) {
  const { due } = element.dataset;
  const left = due ? Date.parse(due) - now() : 0;
  element.toggleAttribute("data-late", left < 0);
  setText(element, !due ? "" : left < 0 ? `overdue for ${duration(-left)}` : `times out in ${duration(left)}`);
}

function showPace(element) {
  const { begun, before, usual } = element.dataset;
  if (usual) element.value = pace((now() - Date.parse(begun)) / 1000, Number(before), Number(usual));
}

function showAgo(element) {
  const minutes = Math.floor((now() - Date.parse(element.dateTime)) / 60_000);
  setText(element, minutes < 1 ? "just now" : minutes < 60 ? `${minutes} min ago` : `${duration(60_000 * minutes)} ago`);
}

function showMoment(element) {
  const at = element.dateTime;
  if (element.dataset.moment === "ago") return showAgo(element);
  if (element.dataset.shown === at) return;
  element.dataset.shown = at;
  const date = at ? new Date(at) : null;
  const today = date && date.toDateString() === new Date(now()).toDateString();
  const shape = element.dataset.moment;
  const onlyDay = date?.getFullYear() === new Date(now()).getFullYear() ? thisYear : otherYear;
  const format = shape === "full" ? full : shape === "day" ? onlyDay : !today ? day : shape === "minute" ? minute : clock;
  setText(element, date ? format.format(date) : "");
  element.title = date ? `${full.format(date)} (${at})` : "";
}

// Updates every time and duration below `root`.
export function tick(root = document) {
  root.querySelectorAll("[data-since]").forEach(showSince);
  root.querySelectorAll("[data-due]").forEach(showDue);
  root.querySelectorAll("[data-begun]").forEach(showPace);
  root.querySelectorAll("[data-moment]").forEach(showMoment);
  for (const field of root.querySelectorAll("[data-own-zone]:not([placeholder])")) field.placeholder = ownZone;
}

tick();
setInterval(tick, 1000, document);
