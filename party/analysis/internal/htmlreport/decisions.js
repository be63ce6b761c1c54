// @ts-check
/* Collects decisions as lines for the labels. They exist only in the open page. Follows report.js. */

const panel = byId("decisions");
const lines = /** @type {HTMLTextAreaElement} */ (byId("lines"));

/** @type {Map<Element, string>} the line for each decided alert, by its group of buttons */
const decisions = new Map();
/** @type {Map<Element, string>} likewise, the last line that was copied or downloaded */
const saved = new Map();
let savedText = "";

const unsaved = () => decisions.size > 0 && lines.value !== savedText;

function showDecisions() {
  const retracted = [...saved].filter(([group]) => !decisions.has(group)).map(([, line]) => line);
  byId("retracted").hidden = retracted.length === 0;
  byId("retracted").children[0].textContent = retracted.join("");
  panel.hidden = decisions.size + saved.size === 0;
  lines.value = panel.dataset.prefix + [...decisions.values()].join("");
  lines.scrollTop = lines.scrollHeight;
  const count = decisions.size === 1 ? "1 decision" : `${decisions.size} decisions`;
  const state = unsaved() ? "not yet saved" : "copied or downloaded";
  byId("saved").textContent = decisions.size > 0 ? `${count}, ${state}` : "";
  panel.classList.toggle("unsaved", unsaved());
}

/**
 * Chooses an outcome, or takes it back on a second click.
 * @param {HTMLButtonElement} button
 */
function decide(button) {
  const group = /** @type {Element} */ (button.parentElement);
  const chosen = button.getAttribute("aria-pressed") !== "true";
  for (const other of group.children) other.setAttribute("aria-pressed", String(chosen && other === button));
  if (chosen) decisions.set(group, decodeURIComponent(button.value));
  else decisions.delete(group);
  showDecisions();

  const inCase = (/** @type {string} */ selector) => caseOf(button).querySelectorAll(selector);
  const decided = inCase("[aria-pressed=true]").length;
  inCase(".progress")[0].textContent = decided > 0 ? `${decided} of ${inCase(".choices").length} decided` : "";
}

/** @param {string} text */
function markSaved(text) {
  savedText = text;
  for (const [group, line] of decisions) saved.set(group, line);
  showDecisions();
}

async function copy() {
  const text = lines.value;
  try {
    await navigator.clipboard.writeText(text);
    markSaved(text);
  } catch { // a page from a plain HTTP server has no clipboard API
    lines.select();
    if (document.execCommand("copy")) markSaved(text);
    else byId("saved").textContent = "The browser blocked copying: download the lines instead";
  }
}

function download() {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([lines.value], { type: "text/csv" }));
  link.download = panel.dataset.name ?? "";
  link.click();
  markSaved(lines.value);
}

onClick(".choices button", decide);
onClick("#copy", copy);
onClick("#download", download);
addEventListener("beforeunload", (event) => {
  if (unsaved()) event.preventDefault();
});
