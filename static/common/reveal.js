// A link to a fold, or to something in one, opens it. Not every browser does that by itself.

function reveal(hash) {
  const target = document.getElementById(hash.slice(1));
  if (!target?.closest("details")) return;
  for (let fold = target.closest("details"); fold; fold = fold.parentElement.closest("details")) fold.open = true;
  target.scrollIntoView();
}

addEventListener("hashchange", () => reveal(location.hash));
// A second click on the same link changes no hash.
addEventListener("click", ({ target }) => target.closest("a")?.href === location.href && reveal(location.hash));
reveal(location.hash);
