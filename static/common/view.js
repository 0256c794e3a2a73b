// Small helpers for elements.

import { setText } from "./clock.js";

export { setText };
export const byId = (id) => document.getElementById(id);
// Scripts fill in elements that are marked with data-part.
export const part = (root, name) => root.querySelector(`[data-part="${name}"]`);
// A copy of the element inside a <template>.
export const blank = (id) => byId(id).content.cloneNode(true).firstElementChild;

// Text as nodes, with what it has between backticks as code. Like `prose` in provd/web/words.py.
export function prose(words) {
  return words.split(/`([^`\n]+)`/).map((text, index) => (index % 2 ? Object.assign(document.createElement("code"), { textContent: text }) : text)).filter(Boolean);
}
