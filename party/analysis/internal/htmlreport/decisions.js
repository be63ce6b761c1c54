// @ts-check
/*
 * Collects decisions as lines for the labels. Follows report.js.
 *
 * The decisions are stored in the state of the current history entry. Other local pages can read
 * localStorage, sessionStorage and the state of the Navigation API, but not that.
 */

const panel = byId("decisions");
const lines = /** @type {HTMLTextAreaElement} */ (byId("lines"));
const copyHere = byId("copy-here");
const scope = panel.dataset.scope ?? "";

/**
 * @typedef {object} Decision
 * @property {string} scope the bank and the month of the report
 * @property {string} account
 * @property {string} outcome reported or cleared; empty once undone or recorded
 * @property {string} line the line for the outcome
 * @property {string} before the account's outcome and its date in the report that was decided on
 * @property {string[]} saved the lines that were copied or downloaded, latest last
 * @property {"clipboard" | "file" | ""} place where the latest saved line is; empty if overwritten
 * @property {number} time of the last change, which tells the newer of two history entries' copies
 */

/** @type {Map<string, Decision>} by scope and account */
const decisions = new Map();

/** Each listed account's row in its case, or else in the table of accounts. */
const accountRows = new Map(
  [.../** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("[data-account]"))]
    .reverse()
    .map((row) => [row.dataset.account, row]),
);

const keyOf = (/** @type {{scope: string, account: string}} */ d) => `${d.scope} ${d.account}`;
const inScope = () => [...decisions.values()].filter((d) => d.scope === scope);
const pending = () => inScope().filter((d) => d.outcome);
const isUnsaved = (/** @type {Decision} */ d) => d.line !== d.saved.at(-1) || !d.place;
const buttonsOf = (/** @type {Decision} */ d) =>
  [...(accountRows.get(d.account)?.querySelectorAll("button") ?? [])].filter((button) => button !== copyHere);
const chosenButton = (/** @type {Decision} */ d) => buttonsOf(d).find((button) => button.className === d.outcome);

/** Returns the decisions that have no button to undo them. */
const strays = () => pending().filter((d) => !chosenButton(d));

/**
 * Writes the decisions to the current history entry.
 * @param {boolean} followed whether a link is about to add a newer entry
 */
function store(followed = false) {
  const state = { decisions: [...decisions.values()], followed };
  const isStored = () => JSON.stringify(history.state) === JSON.stringify(state);
  try {
    if (!isStored()) history.replaceState(state, "");
  } catch { // above their rate limits, some browsers throw, and others ignore the call
  }
  if (!isStored()) setTimeout(store, 1000);
}

/**
 * @param {Decision} decision
 * @param {Partial<Decision>} changes
 */
function update(decision, changes) {
  Object.assign(decision, changes, { time: Math.max(Date.now(), decision.time + 1) });
  queueMicrotask(store); // many changes at once need only one write
}

/**
 * Shows lines in a notice of the bar, or hides the notice if there are none.
 * @param {string} id
 * @param {string[]} list
 */
function showNotice(id, list) {
  byId(id).hidden = list.length === 0;
  byId(id).children[0].textContent = list.join("");
}

/**
 * Updates the buttons of a decision, and the progress of their case.
 * @param {Decision} d
 */
function showButtons(d) {
  const buttons = buttonsOf(d);
  if (buttons.length === 0) return;
  for (const button of buttons) button.setAttribute("aria-pressed", String(button.className === d.outcome));
  const inCase = (/** @type {string} */ selector) => caseOf(buttons[0]).querySelectorAll(selector);
  const decided = inCase("[aria-pressed=true]").length;
  inCase(".progress")[0].textContent = decided > 0 ? `${decided} of ${inCase(".choices").length} decided` : "";
}

function showDecisions() {
  const list = pending();
  const retracted = inScope().flatMap((d) => (d.outcome ? [] : d.saved));
  showNotice("retracted", retracted);
  showNotice("stray", strays().map((d) => d.line));
  panel.hidden = list.length + retracted.length === 0;
  copyHere.hidden = list.length === 0;
  lines.value = panel.dataset.prefix + list.map((d) => d.line).join("");
  lines.scrollTop = lines.scrollHeight;

  const count = list.length === 1 ? "1 decision" : `${list.length} decisions`;
  let state = list.some(isUnsaved) ? "not yet saved" : "copied or downloaded";
  if (list.some(isUnsaved) && list.every((d) => d.line === d.saved.at(-1))) {
    state = "no longer on the clipboard: copy again if you have not pasted yet";
  }
  byId("saved").textContent = list.length > 0 ? `${count}, ${state}` : "";
  panel.classList.toggle("unsaved", list.some(isUnsaved));
}

/**
 * Chooses an outcome, or takes it back on a second click.
 * @param {HTMLButtonElement} button
 */
function decide(button) {
  const { account = "", outcome: before = "" } = /** @type {HTMLElement} */ (button.closest("tr")).dataset;
  const key = keyOf({ scope, account });
  /** @type {Decision} */
  const undecided = { scope, account, outcome: "", line: "", before, saved: [], place: "", time: 0 };
  const decision = decisions.get(key) ?? undecided;
  const outcome = decision.outcome === button.className ? "" : button.className;
  decisions.set(key, decision);
  update(decision, { outcome, line: decodeURIComponent(button.value), before });
  button.parentElement?.after(copyHere);
  showButtons(decision);
  showDecisions();
}

/**
 * Reports whether the page shows a decision as recorded. Outside the cases, an account also shows
 * the outcome of an earlier month, so there the outcome or its date must have changed.
 * @param {Decision} d
 */
function isRecorded(d) {
  const row = accountRows.get(d.account);
  const shown = row?.dataset.outcome ?? "";
  const isClosed = row?.closest(".case") ? buttonsOf(d).length === 0 : shown !== d.before;
  return isClosed && shown.split(" ")[0] === d.outcome;
}

/**
 * Adapts a stored decision to the page, which may have been rebuilt. The lines of an undone
 * decision count as removed once a later report shows the alert as open. The decision's time stays,
 * so that a newer copy in another history entry still wins.
 * @param {Decision} d
 */
function reconcile(d) {
  const written = Date.parse(document.lastModified);
  const isDated = Math.abs(Date.now() - written) > 1500; // an undated page gets the current second
  const isRemoved = isDated && written > d.time && buttonsOf(d).length > 0;
  if (d.outcome ? isRecorded(d) : isRemoved) Object.assign(d, { outcome: "", saved: [] });
  const button = chosenButton(d);
  if (button) d.line = decodeURIComponent(button.value); // the file's columns may have changed
}

/** Whether the page has loaded, but not yet reached the history entry with the newest decisions. */
let isCatchingUp = true;

/** Merges the decisions of the current history entry with those in memory. */
function restore() {
  for (const d of /** @type {Decision[]} */ (structuredClone(history.state?.decisions ?? []))) {
    if (d.time <= (decisions.get(keyOf(d))?.time ?? 0)) continue;
    if (d.scope === scope) reconcile(d);
    decisions.set(keyOf(d), d);
  }
  inScope().forEach(showButtons);
  showDecisions();
  // A jump from another page can skip the newer entries, whose state can only be read from there.
  isCatchingUp &&= history.state?.followed === true;
  if (isCatchingUp) history.forward();
  else store();
}

/**
 * @param {string} text the lines that were saved
 * @param {"clipboard" | "file"} place
 */
function markSaved(text, place) {
  for (const d of pending().filter((d) => text.includes(d.line))) {
    if (!isUnsaved(d) && d.place === "file") continue; // a download outlasts the clipboard
    update(d, { saved: [...d.saved.filter((line) => line !== d.line), d.line], place });
  }
  showDecisions();
}

async function copy() {
  const text = lines.value;
  try {
    await navigator.clipboard.writeText(text);
    markSaved(text, "clipboard");
  } catch { // a page from a plain HTTP server has no clipboard API
    lines.select();
    if (document.execCommand("copy")) markSaved(text, "clipboard");
    else byId("saved").textContent = "The browser blocked copying: download the lines instead";
  }
}

function download() {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([lines.value], { type: "text/csv" }));
  link.download = panel.dataset.name ?? "";
  link.click();
  markSaved(lines.value, "file");
}

onClick(".choices button", decide);
onClick("#copy, #copy-here", copy);
onClick("#download", download);
onClick("#discard", () => {
  for (const d of strays()) update(d, { outcome: "", saved: [] });
  showDecisions();
});
// Copying other text, such as the bar's command, overwrites the lines, which may not be pasted yet.
document.addEventListener("copy", (event) => {
  if (event.target === lines && lines.selectionEnd - lines.selectionStart === lines.value.length) return;
  for (const d of pending().filter((d) => d.place === "clipboard")) update(d, { place: "" });
  showDecisions();
});
document.addEventListener("click", (event) => {
  if (!(/** @type {Element} */ (event.target).closest("a"))) return;
  store(true);
  setTimeout(store); // the link may have opened in another tab
});
addEventListener("popstate", restore);
addEventListener("beforeunload", (event) => {
  if (pending().some(isUnsaved)) event.preventDefault();
});
// The bar's height depends on the window and the notices, and it must not cover the focus.
new ResizeObserver(() => {
  document.documentElement.style.scrollPaddingBottom = `${panel.offsetHeight + 12}px`;
  document.querySelector(".record :focus-visible")?.scrollIntoView({ block: "nearest" });
}).observe(panel);
restore();
