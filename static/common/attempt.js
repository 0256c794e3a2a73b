// Requests of single buttons. Their problems are shown in the page's message line.

import { Problem } from "./api.js";
import { byId, prose } from "./view.js";

export function say(words, isProblem = false) {
  byId("told").toggleAttribute("data-problem", isProblem);
  byId("told").replaceChildren(...prose(words));
}

export async function attempt(request) {
  try {
    await request();
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
    say(problem.message, true);
  }
}
