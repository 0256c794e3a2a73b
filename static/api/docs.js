// The search of the API reference. It shows the endpoints whose method, path and summary have all words.
import { byId, setText } from "../common/view.js";

byId("api-search").addEventListener("input", ({ target }) => {
  // `/api/hosts/7` and `/api/hosts/{id}` both find `/api/hosts/{host_id}`.
  const plain = (text) => text.toLowerCase().replace(/\/(\d+|\{\w*\}?)(?=\/|\s|$)/g, "/{}");
  const words = plain(target.value).split(/\s+/).filter(Boolean);
  const items = [...document.querySelectorAll(".endpoints li")];
  for (const item of items) {
    item.hidden = !words.every((word) => plain(item.textContent).includes(word));
    byId(item.firstElementChild.hash.slice(1)).hidden = item.hidden;
  }
  for (const group of document.querySelectorAll(".endpoints section")) group.hidden = !group.querySelector("li:not([hidden])");
  setText(byId("api-found"), words.length ? `${items.filter((item) => !item.hidden).length} of ${items.length} endpoints` : "");
});
