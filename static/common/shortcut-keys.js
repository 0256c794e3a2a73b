// Keyboard shortcuts: turns key events into actions.

// One key, or two in a row. The help dialog (help.html) lists them too.
export const KEYS = new Map([
  ["/", "search"],
  ["?", "help"],
  ["a", "activity"],
  ["g h", "grid"],
  ["g m", "add"],
  ["g u", "updates"],
  ["g r", "recovery"],
  ["g c", "cluster"],
  ["g i", "images"],
  ["g d", "doctor"],
]);

// Longest time between two keys, in milliseconds.
const PATIENCE = 1500;

const FIRST = new Set([...KEYS.keys()].filter((keys) => keys.includes(" ")).map((keys) => keys[0]));

export class Keyboard {
  #first = "";
  #until = 0;

  // The action for a key pressed at `at` (milliseconds), or null. `busy`: the user is typing, or a dialog is open.
  press({ key, ctrlKey, altKey, metaKey, isComposing, repeat }, busy, at) {
    const first = at < this.#until ? this.#first : "";
    this.#first = "";
    this.#until = 0;
    if (busy || ctrlKey || altKey || metaKey || isComposing || repeat) return null;
    if (first) return KEYS.get(`${first} ${key}`) ?? null;
    if (FIRST.has(key)) {
      this.#first = key;
      this.#until = at + PATIENCE;
      return null;
    }
    return KEYS.get(key) ?? null;
  }
}
