// Requests to the REST API. Errors are a Problem with a message for people.

export class Problem extends Error {
  constructor(status, detail, field = null, errors = [], cause = detail) {
    super(detail, { cause });
    this.status = status;
    this.field = field;
    this.errors = errors;
  }
}

// Null for an empty body, or the error page of a proxy.
function parseJson(text) {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

// The header that makes a request fail if what it changes is no longer of this version.
export const ifMatch = (version) => (version ? { "If-Match": `"${version}"` } : {});

export async function call(method, path, body, headers = {}, onEtag = null) {
  const request = { method, headers: { Accept: "application/json", ...headers }, cache: "no-store" };
  if (body !== undefined) {
    request.headers["Content-Type"] = "application/json";
    request.body = JSON.stringify(body);
  }
  let response, text;
  try {
    response = await fetch(path, request);
    text = await response.text();
  } catch {
    throw new Problem(0, "provd does not respond. Your change may have been made: reload this page before you try again.");
  }
  if (response.ok && headers["X-Fragment"]) return text;
  const answer = parseJson(text);
  if (response.status === 401) throw new Problem(401, "You are signed out. Reload this page to sign in.");
  if (response.status === 412) throw new Problem(412, "Nothing was saved, because this was changed elsewhere in the meantime. Reload the page, and enter your change again.");
  if (!response.ok) {
    throw new Problem(response.status, answer?.detail || answer?.title || `provd answered ${response.status}.`, answer?.field, answer?.errors, answer?.cause);
  }
  onEtag?.(response.headers.get("ETag"));
  return answer;
}

export const get = (path) => call("GET", path);
export const post = (path, body) => call("POST", path, body);
// The answer as a part of the page, for `merge` in refresh.js.
export const fragment = (method, path, body) => call(method, path, body, { "X-Fragment": "part" });
