// One event stream for all pages of a browser. It runs in the shared worker, or in the page if there is none.
//
// Messages have a `type`. A page sends
//   subscribe {after}         for events with ids above `after`
//   unsubscribe
// and receives
//   activity {id, activity}
//   changed {revision}        anything may have changed, unless the page has this revision
//   begin                     forget all downloads; the running ones follow
//   progress {download}
//   state {state, contact}    "opening", "live", "lost" or "out" (signed out), and the time of the last contact
//   reset {newest}            reload the page

// HEARTBEAT_SECONDS in provd/web/http/events.py.
export const BEAT = 10_000;
// Some connections die silently. Only missing heartbeats reveal it.
const SILENCE = 2.5 * BEAT;
const FIRST_WAIT = 1000;
const LONGEST_WAIT = 10_000;
const REQUEST_TIMEOUT = 5000;
// Events kept for pages that subscribe later. If one needs older events, the stream restarts from there.
const KEPT = 500;

export class Hub {
  #ports = new Map();
  #kept = [];
  #floor = 0;
  #newest = 0;
  #downloads = new Map();
  #changed = null;
  #source = null;
  #state = "closed";
  #contact = 0;
  #wait = FIRST_WAIT;
  #retryTimer = 0;
  #silenceTimer = 0;

  // `port` identifies the page, and has postMessage().
  receive(port, { type, after }) {
    if (type === "subscribe") this.#subscribe(port, Number(after) || 0);
    else this.unsubscribe(port);
  }

  unsubscribe(port) {
    if (this.#ports.delete(port) && this.#ports.size === 0) this.#close();
  }

  // The network is back: reconnect at once.
  reconnect() {
    if (this.#ports.size > 0 && this.#state !== "live") this.#open();
  }

  #subscribe(port, after) {
    this.#ports.set(port, after);
    if (this.#state === "closed" || after < this.#floor) this.#openAfter(after);
    else {
      for (const { id, activity } of this.#kept) this.#sendActivity(port, id, activity);
      if (!this.#source) this.#open();
    }
    port.postMessage({ type: "begin" });
    for (const download of this.#downloads.values()) port.postMessage({ type: "progress", download });
    if (this.#changed) port.postMessage(this.#changed);
    port.postMessage(this.#stateMessage());
  }

  #sendActivity(port, id, activity) {
    if (id <= this.#ports.get(port)) return;
    this.#ports.set(port, id);
    port.postMessage({ type: "activity", id, activity });
  }

  #sendAll(message) {
    for (const port of this.#ports.keys()) port.postMessage(message);
  }

  #stateMessage() {
    return { type: "state", state: this.#state, contact: this.#contact };
  }

  #setState(state) {
    if (this.#state === state) return;
    this.#state = state;
    this.#sendAll(this.#stateMessage());
  }

  #openAfter(id) {
    this.#kept = [];
    this.#floor = this.#newest = id;
    if (this.#state === "closed") {
      this.#state = "opening";
      this.#contact = Date.now();
    }
    this.#open();
  }

  #open() {
    clearTimeout(this.#retryTimer);
    this.#source?.close();
    const source = new EventSource(`/events?after=${this.#newest}&changes=true`);
    this.#source = source;
    this.#startSilenceTimer();
    source.addEventListener("open", () => this.#onOpen());
    source.addEventListener("activity", (event) => this.#onActivity(Number(event.lastEventId), JSON.parse(event.data)));
    source.addEventListener("progress", (event) => this.#onProgress(JSON.parse(event.data)));
    source.addEventListener("changed", (event) => this.#onChanged(JSON.parse(event.data)));
    source.addEventListener("beat", () => this.#onContact());
    source.addEventListener("reset", (event) => this.#onReset(Number(event.lastEventId)));
    source.addEventListener("error", () => this.#onError(source));
  }

  #close() {
    clearTimeout(this.#retryTimer);
    clearTimeout(this.#silenceTimer);
    this.#source?.close();
    this.#source = null;
    this.#changed = null;
    this.#state = "closed";
    this.#wait = FIRST_WAIT;
    this.#downloads.clear();
  }

  #onContact() {
    this.#contact = Date.now();
    this.#startSilenceTimer();
  }

  #startSilenceTimer() {
    clearTimeout(this.#silenceTimer);
    this.#silenceTimer = setTimeout(() => {
      this.#setState("lost");
      this.#open();
    }, SILENCE);
  }

  #onOpen() {
    this.#onContact();
    this.#wait = FIRST_WAIT;
    this.#downloads.clear();
    this.#sendAll({ type: "begin" });
    this.#setState("live");
  }

  #onActivity(id, activity) {
    this.#onContact();
    this.#newest = id;
    this.#kept.push({ id, activity });
    if (this.#kept.length > KEPT) this.#floor = this.#kept.shift().id;
    for (const port of this.#ports.keys()) this.#sendActivity(port, id, activity);
  }

  #onChanged({ revision }) {
    this.#onContact();
    this.#changed = { type: "changed", revision };
    this.#sendAll(this.#changed);
  }

  #onProgress(download) {
    this.#onContact();
    const key = `${download.host_id} ${download.name}`;
    if (download.running) this.#downloads.set(key, download);
    else this.#downloads.delete(key);
    this.#sendAll({ type: "progress", download });
  }

  #onReset(newest) {
    this.#onContact();
    this.#kept = [];
    this.#floor = this.#newest = newest;
    for (const port of this.#ports.keys()) this.#ports.set(port, newest);
    this.#sendAll({ type: "reset", newest });
  }

  async #onError(source) {
    // Nothing was missed until now.
    if (this.#state === "live") this.#contact = Date.now();
    this.#setState("lost");
    this.#startSilenceTimer();
    // The browser reconnects by itself from the last id, unless the server refused it.
    if (source.readyState !== EventSource.CLOSED) return;
    this.#source = null;
    clearTimeout(this.#silenceTimer);
    const out = await isSignedOut();
    if (this.#source || this.#state !== "lost") return;
    if (out) {
      this.#setState("out");
      return;
    }
    clearTimeout(this.#retryTimer);
    this.#retryTimer = setTimeout(() => this.#open(), this.#wait);
    this.#wait = Math.min(2 * this.#wait, LONGEST_WAIT);
  }
}

async function isSignedOut() {
  try {
    const answer = await fetch("/api/operations?limit=1", { cache: "no-store", signal: AbortSignal.timeout(REQUEST_TIMEOUT) });
    return answer.status === 401;
  } catch {
    return false;
  }
}
