// The page of a host's saved files.

import { call } from "../common/api.js";
import { openDialog, wireForm } from "../common/forms.js";
import { byId, part, setText } from "../common/view.js";

let chosen = "";

byId("main").addEventListener("click", ({ target }) => {
  const button = target.closest("[data-deletes]");
  if (!button) return;
  chosen = button.dataset.deletes;
  setText(part(byId("delete-dialog"), "subject"), button.dataset.subject);
  openDialog(byId("delete-dialog"));
});

wireForm("delete-form", async () => {
  await call("DELETE", `/api/saved-files/${chosen}`);
  // The query may name what was deleted.
  location.assign(location.pathname);
});
