// @ts-check
/* Searches, filters, sorts and prints what is on the page. Everything can be read without it. */
"use strict";

const byId = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const valueOf = (/** @type {string} */ id) => /** @type {HTMLInputElement} */ (byId(id)).value;
const caseOf = (/** @type {Element} */ element) => /** @type {HTMLElement} */ (element.closest(".case"));
const form = /** @type {HTMLFormElement} */ (byId("filters"));
const table = /** @type {HTMLTableElement} */ (byId("table"));
const rows = [...table.tBodies[0].rows];

/**
 * Spaces do not count, since people copy an IBAN with them.
 * @param {string | null} text
 */
const fold = (text) => (text ?? "").toLowerCase().replace(/\s/g, "");

/** Thousands separators do not count in a figure. */
const foldFigures = (/** @type {string} */ text) => text.toLowerCase().replace(/(\d),(?=\d{3})/g, "$1");

/**
 * Returns the text of a node, in which adjacent cells stay apart.
 * @param {Node} node
 */
function textOf(node) {
  const walker = document.createTreeWalker(node, NodeFilter.SHOW_TEXT);
  let text = "";
  while (walker.nextNode()) text += walker.currentNode.nodeValue + "\n";
  return text;
}

/**
 * Returns a pattern for a date or an amount, or null if the search has no digit. It matches whole
 * figures: 708 finds 708.20 but not 1,708, and 2026-03 finds the days of that month.
 * @param {string} search
 */
function figurePattern(search) {
  const literal = foldFigures(search.trim()).replace(/[^\w\s]/g, "\\$&").replace(/\s+/g, " ");
  const end = /\d[.-]\d*$/.test(search) ? "" : "(?!\\w)"; // the decimals or the day may be unfinished
  return /\d/.test(search) ? new RegExp(`(^|[^\\w.-])${literal.replaceAll("\\-", "[-–]")}${end}`) : null;
}

/** @param {HTMLElement} element a case or a row */
const item = (element) => ({
  element,
  text: [...element.querySelectorAll("bdi")].map((name) => fold(name.textContent)).join("\n"),
  figures: "", // filled in by the first search that needs them
  stems: (element.dataset.stems ?? "").split(" ").filter(Boolean),
  statuses: (element.dataset.status ?? "").split(" "),
  amount: Number(element.dataset.amount),
});
const lists = {
  cases: [.../** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll(".case"))].map(item),
  accounts: rows.map(item),
};

/** The first group of a reference finds a case even after it has changed. */
const stemOf = (/** @type {string} */ reference) => reference.split("-")[0].toUpperCase();

/** @type {HTMLElement | undefined} the case that is shown alone, whatever the form says */
let single;

/** Shows the single case, or else what matches the form. The style sheet prints nothing else. */
function filter() {
  const figure = figurePattern(valueOf("search"));
  const text = fold(valueOf("search"));
  const statuses = valueOf("status").split(" ").filter(Boolean);
  const amount = Number(valueOf("amount"));
  const active = text !== "" || statuses.length > 0 || amount > 0;
  document.body.classList.toggle("filtered", active || single !== undefined);
  document.body.classList.toggle("single", single !== undefined);
  for (const [name, list] of Object.entries(lists)) {
    for (const it of list) {
      const hasStatus = statuses.length === 0 || statuses.some((status) => it.statuses.includes(status));
      if (figure) it.figures ||= foldFigures(textOf(it.element));
      const found = it.text.includes(text) || it.stems.includes(stemOf(text)) || figure?.test(it.figures);
      it.element.hidden = single ? it.element !== single : !(hasStatus && found && it.amount >= amount);
    }
    const shown = list.filter((it) => !it.element.hidden).length;
    byId(name + "-shown").textContent = active ? `${shown} of ${list.length} match` : "";
    byId(name).parentElement?.classList.toggle("matches", shown > 0);
  }
  const hasMatch = (/** @type {{element: HTMLElement}[]} */ list) => list.some((it) => !it.element.hidden);
  const findsNoCase = active && !hasMatch(lists.cases);
  byId("only-accounts").hidden = !(findsNoCase && hasMatch(lists.accounts));
  byId("nowhere").hidden = !(findsNoCase && !hasMatch(lists.accounts));
  byId("decided")?.toggleAttribute("hidden", !document.querySelector("#decided ~ .case:not([hidden])"));
}

/** Sorts the open cases and the decided ones separately. Ties keep the order of the ranks. */
function sortCases() {
  const key = (/** @type {HTMLElement} */ element) => Number(element.dataset[valueOf("order")] ?? 0);
  const section = /** @type {HTMLElement} */ (byId("cases").parentElement);
  const decided = new Set(document.querySelectorAll("#decided ~ .case"));
  for (const element of lists.cases.map((it) => it.element).sort((a, b) => key(b) - key(a))) {
    section.insertBefore(element, decided.has(element) ? null : byId("decided"));
  }
}

/**
 * Sorts by a column: scores and amounts with the largest first, and the other way on a second
 * click. Cells without a value stay last.
 * @param {HTMLTableCellElement} header
 */
function sort(header) {
  const first = header.hasAttribute("data-largest") ? "descending" : "ascending";
  const other = first === "ascending" ? "descending" : "ascending";
  const order = header.getAttribute("aria-sort") === first ? other : first;
  table.querySelector("[aria-sort]")?.removeAttribute("aria-sort");
  header.setAttribute("aria-sort", order);
  const numeric = header.classList.contains("figure");
  const collator = new Intl.Collator("en", { numeric: true });
  const keyed = rows.map((row) => {
    const text = (row.cells[header.cellIndex].textContent ?? "").trim();
    const number = parseFloat(text.replaceAll(",", ""));
    return { row, text, number, empty: numeric ? Number.isNaN(number) : text === "" };
  });
  keyed.sort((a, b) => {
    if (a.empty || b.empty) return Number(a.empty) - Number(b.empty);
    return (order === "ascending" ? 1 : -1) * (numeric ? a.number - b.number : collator.compare(a.text, b.text));
  });
  for (const { row } of keyed) table.tBodies[0].append(row);
}

/**
 * Makes the target of a link visible, if it is folded or filtered out.
 * @param {string} hash
 */
function reveal(hash) {
  const target = document.getElementById(hash.slice(1));
  if (target?.closest(".case[hidden]")) {
    single = undefined;
    form.reset();
    filter();
  }
  for (let fold = target?.closest("details"); fold; fold = fold.parentElement?.closest("details")) fold.open = true;
}

/**
 * @param {string} selector of buttons
 * @param {(button: HTMLButtonElement) => void} action
 */
function onClick(selector, action) {
  for (const button of /** @type {NodeListOf<HTMLButtonElement>} */ (document.querySelectorAll(selector))) {
    button.addEventListener("click", () => action(button));
  }
}

for (const header of /** @type {HTMLTableSectionElement} */ (table.tHead).rows[0].cells) {
  const button = document.createElement("button");
  button.append(...header.childNodes);
  button.addEventListener("click", () => sort(header));
  header.append(button);
}
document.addEventListener("click", (event) => {
  const link = /** @type {Element} */ (event.target).closest("a");
  if (link) reveal(link.getAttribute("href") ?? "");
});
// The case stays alone after print() returns, since a browser may lay out the pages later, or again.
onClick(".print", (button) => {
  single = caseOf(button);
  filter();
  print();
});
onClick(".back", (button) => {
  single = undefined;
  filter();
  caseOf(button).querySelector("summary")?.focus();
});
byId("order").addEventListener("change", sortCases);
form.addEventListener("input", filter);
form.addEventListener("change", filter);
form.addEventListener("reset", () => setTimeout(filter));
form.addEventListener("submit", (event) => event.preventDefault());
addEventListener("pageshow", filter);
for (const control of document.querySelectorAll("#filters, #sorting, .actions, .record")) {
  control.removeAttribute("hidden");
}
reveal(location.hash);
