// The forecast on the page Recovery.

import { call } from "../common/api.js";
import { attempt, say } from "../common/attempt.js";
import "../common/check.js";
import "../common/reveal.js";
import { refresh } from "../events/refresh.js";

async function mark({ expendable, volume, method, name }) {
  await call(method, `/api/recovery/expendable/${expendable}${volume && `?${new URLSearchParams({ volume })}`}`);
  await refresh();
  say(method === "PUT" ? `provd no longer warns about ${name}.` : `${name} counts again.`);
}

document.addEventListener("click", ({ target, detail: clicks }) => {
  const button = target.closest("[data-expendable]");
  // The rows move after a mark, so the second half of a double click could hit another guest.
  if (button && clicks < 2) attempt(() => mark(button.dataset));
});
