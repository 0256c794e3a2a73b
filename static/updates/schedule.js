// Sets, resumes and turns off the schedule of updates.

import { call, post } from "../common/api.js";
import { timeWindow } from "../common/clock.js";
import { saveForm, wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { byId } from "../common/view.js";

const PATH = "/api/cluster/update/schedule";
const OPTIONS = ["restart_hosts", "restart_guests", "shut_down_guests"];

wireForm("schedule-form", async (fields) => {
  const options = Object.fromEntries(OPTIONS.map((name) => [name, name in fields]));
  await saveForm("schedule-form", "PUT", PATH, { ...fields, ...options, ...timeWindow(fields) });
  byId("schedule-dialog").close();
  await refresh();
});
wireForm("schedule-actions", async (_, { value }) => {
  await (value === "resume" ? post(`${PATH}/resume`) : call("DELETE", PATH));
  await refresh();
});
