// Holds back a form that is sent before the modules of its page have run, and sends it afterwards.
// This is no module, so that it runs before the browser shows any form.

{
  const waiting = new Map();

  const hold = (event) => {
    // Forms with an action work without a script.
    if (event.target.hasAttribute("action")) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    waiting.set(event.target, event.submitter);
  };

  addEventListener("submit", hold, true);
  document.addEventListener("DOMContentLoaded", () => {
    removeEventListener("submit", hold, true);
    for (const [form, button] of waiting) if (!button?.disabled) form.requestSubmit(button);
  });
}
