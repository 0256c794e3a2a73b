// Recovers provd from a copy, and opens the page Recovery when provd runs with it.

import { get, post, Problem } from "./api.js";

const ATTEMPTS = 240;

export async function takeOver(request) {
  const { recovered_at: wanted } = await post("/api/recovery/restore", request);
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if ((await get("/api/recovery").catch(() => null))?.recovered_at === wanted) {
      location.assign("/recovery");
      return;
    }
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
  throw new Problem(0, "The backup is ready, but provd has not started with it. See its log.");
}
