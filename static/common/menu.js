// Menus of buttons: <details class="menu">. They close after a choice, a click or focus elsewhere, or Escape.

const openMenu = () => document.querySelector(".menu[open]");

export function wireMenus() {
  // Captured before a dialog opens, which gives the focus back to where it was.
  addEventListener("click", ({ target }) => {
    const menu = openMenu();
    if (!menu || target.closest("summary")?.parentElement === menu) return;
    if (menu.contains(target) && !target.closest("a, button")) return;
    menu.open = false;
    if (menu.contains(target)) menu.querySelector("summary").focus();
  }, true);
  addEventListener("focusin", ({ target }) => {
    const menu = openMenu();
    // Safari gives the focus of a clicked button to an ancestor.
    if (menu && !menu.contains(target) && !target.contains(menu)) menu.open = false;
  });
  addEventListener("keydown", ({ key }) => {
    const menu = openMenu();
    if (!menu || key !== "Escape") return;
    menu.open = false;
    menu.querySelector("summary").focus();
  });
}
