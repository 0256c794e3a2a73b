// Keeps the bar up to date. It polls, because the simulator's changes are not events of provd.

import { fragment } from "/static/common/api.js";
import { merge } from "/static/events/refresh.js";

const bar = document.getElementById("demo");
let newest = 0;
let timer = 0;

async function load(method = "GET", path = "bar") {
  const turn = ++newest;
  clearTimeout(timer);
  try {
    const html = await fragment(method, `/extension/${path}?page=${encodeURIComponent(location.pathname)}`);
    if (turn === newest) merge(bar, html);
  } catch (problem) {
    for (const control of bar.querySelectorAll("a, button")) control.remove();
    document.getElementById("demo-text").textContent = problem.status ? problem.message : "The demo has stopped.";
    if (problem.status === 401) return;
  }
  if (turn === newest) timer = setTimeout(load, 700);
}

bar.addEventListener("click", ({ target }) => target.matches("button") && load("POST", `wishes/${target.value}`));
load();
