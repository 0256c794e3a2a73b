// The page Recovery.

import { call, post, Problem } from "../common/api.js";
import { say } from "../common/attempt.js";
import { saveForm, wireForm } from "../common/forms.js";
import { takeOver } from "../common/takeover.js";
import { byId, setText } from "../common/view.js";
import { refresh } from "../events/refresh.js";

const PATH = "/api/recovery";
const PIECE = 1 << 20;

// provd uses a key only after the browser has it.
async function turnOn() {
  const { recovery_key, file, file_name: name } = await post(`${PATH}/key`);
  const href = URL.createObjectURL(new Blob([file], { type: "text/plain" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setText(byId("new-key-value"), recovery_key);
  byId("new-key").hidden = false;
  await call("PUT", PATH, { recovery_key });
}

async function upload(file) {
  for (let offset = 0; offset < file.size; offset += PIECE) {
    const headers = { "Content-Type": "application/octet-stream", "Upload-Offset": offset };
    const response = await fetch(`${PATH}/upload`, { method: "PATCH", headers, body: file.slice(offset, offset + PIECE) }).catch(() => null);
    if (!response?.ok) throw new Problem(0, (await response?.json().catch(() => null))?.detail ?? "The upload was interrupted.");
  }
}

async function show({ left }, done) {
  await refresh();
  say(`${[done, ...left].join(". ")}.`, left.length > 0);
}

wireForm("copies-form", async (_, button) => {
  await (button.value === "on" ? turnOn() : post(`${PATH}/copies`));
  await refresh();
});

wireForm("key-form", async () => {
  await turnOn();
  byId("key-dialog").close();
  await refresh();
});

wireForm("off-form", async () => {
  const result = await call("DELETE", PATH);
  byId("off-dialog").close();
  byId("new-key").hidden = true;
  await show(result, "Backups are off");
});

wireForm("directory-form", async ({ directory }) => {
  await saveForm("directory-form", "PUT", `${PATH}/directory`, { directory });
  await refresh();
});

wireForm("keep-form", async () => {
  await post(`${PATH}/keep`);
  location.reload(); // A refresh would keep the form that offers the newer state.
});

wireForm("others-form", async ({ with_copies: copies }) => {
  await show(await call("DELETE", `${PATH}/others?with_copies=${Boolean(copies)}`), "The other provd has no access any more");
});

wireForm("restore-form", async ({ recovery_key, file, replace }) => {
  if (file.name && !file.size) throw new Problem(0, "This file is empty.", "file");
  await upload(file);
  try {
    await takeOver({ recovery_key, uploaded: file.size > 0, replace: Boolean(replace) });
  } catch (problem) {
    if (problem.field === "replace") {
      byId("restore-consent").hidden = false;
      problem.message = problem.cause;
    }
    throw problem;
  }
});
