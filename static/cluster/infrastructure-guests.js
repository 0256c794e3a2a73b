// Corrects which guests are servers.

import { call, post } from "../common/api.js";
import { wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

const PATH = "/api/cluster/servers";

wireForm("server-form", async ({ vmid, ...fields }) => {
  await post(`${PATH}/${vmid}`, fields);
  byId("server-dialog").close();
  await refresh();
});
wireForm("servers-actions", async (_, { value, dataset }) => {
  const path = `${PATH}/${value}`;
  await (dataset.denies ? post(path, { role: dataset.denies, denied: true }) : call("DELETE", path));
  await refresh();
});
