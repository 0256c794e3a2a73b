// The page that installs a new machine: its inspection. plan.js shows the installation.

import { post } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

wireForm("inspect-form", async () => {
  await post(`/api/hosts/${byId("main").dataset.host}/inspect`, {});
  setTimeout(refresh);
});

wireForm("cancel-inspection-form", async () => {
  await post(`/api/operations/${byId("cancel-inspection-form").dataset.operation}/cancel`, {});
  setTimeout(refresh);
});
