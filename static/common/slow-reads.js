// While a dialog waits for its checks, it says which read of a slow node they wait for.

import { follow } from "../events/live.js";
import { byId, setText } from "./view.js";

export function wireSlowReads() {
  follow(({ event, message, operation_id }) => {
    if (event !== "node.slow" || operation_id !== null) return;
    const verdict = byId("plan-verdict");
    if (verdict?.textContent.startsWith("Checking")) setText(verdict, `Checking: ${message.replaceAll("`", "")}…`);
  });
}
