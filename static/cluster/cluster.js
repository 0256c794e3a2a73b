// The page Cluster.

import "./rollout.js";
import { call } from "../common/api.js";
import { wireForm } from "../common/forms.js";

wireForm("forget-form", async ({ name }) => {
  await call("DELETE", `/api/cluster/create?name=${encodeURIComponent(name)}`);
  location.reload();
});
