// The page of images. This browser's uploads can be paused and resumed.

import { Problem, call, post } from "../common/api.js";
import { duration } from "../common/clock.js";
import { openDialog, wireForm } from "../common/forms.js";
import { refresh } from "../events/refresh.js";
import { wireKeptMachines } from "./selftest.js";
import { Sender } from "./upload.js";
import { byId, part, setText } from "../common/view.js";

const MIB = 1048576;
const main = byId("main");
const senders = new Map();
let chosen = null;

// --- uploads of this browser ---

function showSender(item, sender) {
  const { sending, offset, file, rate, left, problem, trouble } = sender;
  setText(part(item, "state"), sending ? trouble || "uploading" : problem ? "failed" : "paused");
  part(item, "progress").value = offset;
  const words = [`${Math.floor((100 * offset) / file.size)} % of ${Math.floor(file.size / MIB)} MiB`];
  if (sending && rate) words.push(`${(rate / MIB).toFixed(1)} MiB/s`);
  if (sending && left !== null) words.push(`${duration(1000 * left)} left`);
  setText(part(item, "pace"), words.join(" · "));
  part(item, "detail").hidden = !problem;
  setText(part(item, "detail"), problem);
  item.querySelector("[data-act=pause]").hidden = !sending;
  item.querySelector("[data-act=resume]").hidden = sending || Boolean(problem);
}

function showSenders(root) {
  for (const [id, sender] of senders) {
    const item = root.querySelector(`[data-upload="${id}"]`);
    if (item?.querySelector("[data-act=resume]")) showSender(item, sender);
  }
}

function send(upload, file) {
  const sender = new Sender(upload, file, (after) => {
    showSenders(main);
    if (after.complete) senders.delete(upload.id);
    if (after.complete || !sender.sending) refresh();
  });
  senders.set(upload.id, sender);
  sender.start();
  refresh();
}

main.addEventListener("refreshing", ({ detail: next }) => showSenders(next));
addEventListener("beforeunload", (event) => {
  if ([...senders.values()].some(({ sending }) => sending)) event.preventDefault();
});

// --- actions ---

function say(words, id = "told") {
  setText(byId("told"), "");
  setText(byId(id), words);
  byId("trouble").hidden = id !== "trouble";
}

function ask(dialog, subject) {
  setText(part(byId(dialog), "subject"), subject);
  openDialog(byId(dialog));
}

const ACTIONS = {
  async default({ image }) {
    await post(`/api/images/${encodeURIComponent(image)}/default`, {});
    say(`Rebuilds now install ${image}.`);
  },
  verify: ({ image }) => post(`/api/images/${encodeURIComponent(image)}/verify`, {}),
  remove({ image, tool }) {
    chosen = { name: tool ?? image, path: `${tool ? "tools/" : ""}${encodeURIComponent(tool ?? image)}` };
    ask("remove-dialog", chosen.name);
  },
  "cancel-job": ({ job }) => post(`/api/images/jobs/${job}/cancel`, {}),
  "dismiss-job": ({ job }) => call("DELETE", `/api/images/jobs/${job}`),
  pause: ({ upload }) => senders.get(upload).pause(),
  resume(item) {
    if (senders.has(item.upload)) return void senders.get(item.upload).start();
    chosen = item;
    byId("resume-file").value = "";
    byId("resume-file").click();
  },
  import({ upload, name }) {
    chosen = upload;
    ask("again-dialog", name);
  },
  async discard({ upload }) {
    senders.get(upload)?.pause();
    senders.delete(upload);
    await call("DELETE", `/api/images/uploads/${upload}`);
  },
};

main.addEventListener("click", async ({ target }) => {
  const button = target.closest("[data-act]");
  if (!button) return;
  try {
    await ACTIONS[button.dataset.act](button.closest("[data-image], [data-tool], [data-job], [data-upload]").dataset);
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
    say(problem.message, "trouble");
  }
  refresh();
});

byId("resume-file").addEventListener("change", async ({ target: { files: [file] } }) => {
  if (!file) return;
  const { upload, name, size } = chosen;
  if (file.size === Number(size)) send(await call("GET", `/api/images/uploads/${upload}`), file);
  else say(`This is a different file: it has ${file.size} bytes, but ${name} has ${size}.`, "trouble");
});

// The mirror is asked only when somebody opens the dialog.
async function listMirror() {
  const select = byId("mirror-iso");
  const source = part(byId("mirror-dialog"), "source");
  select.replaceChildren();
  setText(source, "Reading the list of ISOs…");
  try {
    const { mirror, isos } = await call("GET", "/api/images/mirror/isos");
    const first = isos.find(({ recommended }) => recommended);
    select.replaceChildren(...isos.map((iso) => {
      const notes = [iso.product === "pve" && iso.recommended, iso.image && "imported"].filter(Boolean).join(", ");
      const label = `${iso.label} ${iso.release}${iso.processor === "amd64" ? "" : ` for ${iso.processor}`}${notes && ` (${notes})`}`;
      return new Option(label, `${iso.product} ${iso.release} ${iso.processor}`, iso === first, iso === first);
    }));
    setText(source, `provd downloads it from ${mirror} and verifies its published checksum. You can close this page meanwhile.`);
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
    byId("mirror-dialog").close();
    say(problem.message, "trouble");
  }
}

main.addEventListener("click", ({ target }) => {
  if (target.closest("[data-opens=mirror-dialog]")) listMirror();
});

async function download(dialog, wanted) {
  await post("/api/images/downloads", wanted);
  byId(dialog).close();
  say("");
  refresh();
}

wireForm("mirror-form", (fields) => {
  const [product, release, processor] = fields.iso.split(" ");
  return download("mirror-dialog", { product, release, processor, default: "default" in fields });
});
wireForm("url-form", (fields) => download("url-dialog", fields));
wireForm("upload-form", async ({ file, sha256 }) => {
  const { uploads } = await call("GET", "/api/images/uploads");
  const same = uploads.find(({ id, complete, name, size }) =>
    !complete && name === file.name && size === file.size && !senders.get(id)?.sending);
  const upload = same ?? await post("/api/images/uploads", { name: file.name, size: file.size, sha256 });
  byId("upload-dialog").close();
  send(upload, file);
});
wireForm("path-form", async ({ path, sha256, name }) => {
  await post("/api/images", { path, sha256, name });
  byId("path-dialog").close();
  refresh();
});
wireForm("again-form", async (fields) => {
  await post(`/api/images/uploads/${chosen}/import`, fields);
  byId("again-dialog").close();
  refresh();
});
wireForm("remove-form", async () => {
  await call("DELETE", `/api/images/${chosen.path}`);
  byId("remove-dialog").close();
  say(`${chosen.name} was removed.`);
  refresh();
});
if (location.hash === "#selftest" && !byId("open-selftest").hidden) byId("open-selftest").click();
wireKeptMachines();
