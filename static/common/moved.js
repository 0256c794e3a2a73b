// Forwards anchors whose part is now on another page. The server never sees an anchor.

// Each has the old page, its anchors, and the new page.
const MOVED = [
  ["/", /^#(sightings|seen-|ignored|readiness|first-|step-|inspected-|postponed|register-|join-link)/, "/add"],
  ["/cluster", /^#(updates|schedule|packages-)/, "/updates"],
];

function forward() {
  const { pathname, search, hash } = location;
  const found = MOVED.find(([page, anchors]) => page === pathname && anchors.test(hash));
  if (found && !document.getElementById(hash.slice(1))) location.replace(found[2] + search + hash);
}

addEventListener("hashchange", forward);
forward();
