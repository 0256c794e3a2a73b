// The dialog that returns rescued guests, and chooses between two copies of a volume.

import { Problem, call, fragment, post } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { merge, refresh } from "../events/refresh.js";
import { byId, setText } from "../common/view.js";

export function wireReturn(id) {
  const path = `/api/hosts/${id}/return`;
  const blank = byId("return-form").cloneNode(true);

  async function plan() {
    byId("return-form").replaceWith(blank.cloneNode(true));
    byId("return-title").focus();
    try {
      const html = await fragment("POST", `${path}?dry_run=true`, {});
      merge(byId("return-form"), html);
    } catch (problem) {
      if (!(problem instanceof Problem)) throw problem;
      setText(byId("return-verdict"), problem.message);
    }
  }

  byId("main").addEventListener("click", ({ target }) => {
    if (target.closest("[data-opens=return-dialog]")) plan();
  });

  wireForm("return-form", async (_, { name, value }) => {
    if (["stay", "give_up", "delete"].includes(name)) {
      await (name === "stay" ? call("DELETE", `${path}/${value}`) : post(`${path}/give-up`, { volumes: [value], delete: name === "delete" }));
      await Promise.all([plan(), refresh()]);
      return;
    }
    const operation = await post(path, name === "use_old" ? { use_old: [value] } : { guests: value.split(" ").map(Number) });
    location.assign(`/ops/${operation.id}`);
  });
}
