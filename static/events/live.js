// Events, for every module of the page. All pages of a browser share one stream (stream.js). A hidden page stops
// listening and later catches up, so that it costs provd nothing.

import { showStream } from "./connection-status.js";
import { Hub } from "./stream.js";

const followers = [];
let last = Number(document.body.dataset.after);
let known = Number(document.body.dataset.revision);
let lost = false;

// Calls `onActivity` with each event, `onReturn` after a lost connection is back, and `onProgress` with each
// download that moved, or with null when the stream begins and lists the running ones. Call it while modules load.
export function follow(onActivity, onReturn = () => {}, onProgress = () => {}) {
  followers.push({ onActivity, onReturn, onProgress });
}

// An error in one callback does not affect the others.
function each(work) {
  for (const follower of followers) {
    try {
      work(follower);
    } catch (error) {
      reportError(error);
    }
  }
}

const HANDLERS = {
  activity({ id, activity }) {
    if (id <= last) return;
    last = id;
    each(({ onActivity }) => onActivity(activity));
  },
  changed({ revision }) {
    if (revision !== known) document.dispatchEvent(new Event("changed"));
    known = revision;
  },
  begin: () => each(({ onProgress }) => onProgress(null)),
  progress: ({ download }) => each(({ onProgress }) => onProgress(download)),
  state({ state, contact }) {
    showStream(state, contact);
    if (state === "lost" || state === "out") lost = true;
    if (state !== "live" || !lost) return;
    lost = false;
    each(({ onReturn }) => onReturn());
  },
  reset({ newest }) {
    last = newest;
    location.reload();
  },
};

const receive = (message) => HANDLERS[message.type](message);

let send = () => {};

function connectToHub() {
  const hub = new Hub();
  const page = { postMessage: receive };
  addEventListener("online", () => hub.reconnect());
  send = (message) => hub.receive(page, message);
}

function connectToWorker() {
  // Each version of provd has its own worker.
  const name = `provd ${document.body.dataset.assets}`;
  const worker = new SharedWorker("/static/events/stream-worker.js", { type: "module", name });
  worker.port.onmessage = ({ data }) => receive(data);
  worker.addEventListener("error", () => {
    worker.port.close();
    connectToHub();
    sendVisibility();
  });
  send = (message) => worker.port.postMessage(message);
}

function sendVisibility() {
  send(document.hidden ? { type: "unsubscribe" } : { type: "subscribe", after: last });
}

document.addEventListener("DOMContentLoaded", () => {
  try {
    connectToWorker();
  } catch {
    connectToHub();
  }
  sendVisibility();
  document.addEventListener("visibilitychange", sendVisibility);
  addEventListener("pagehide", () => send({ type: "unsubscribe" }));
  addEventListener("pageshow", (event) => event.persisted && sendVisibility());
});
