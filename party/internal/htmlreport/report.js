// @ts-check
/* Searches, filters and sorts what is on the page. Everything can be read without it. */
"use strict";

const byId = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const valueOf = (/** @type {string} */ id) => /** @type {HTMLInputElement} */ (byId(id)).value;
const form = /** @type {HTMLFormElement} */ (byId("filters"));
const table = /** @type {HTMLTableElement} */ (byId("table"));
const rows = [...table.tBodies[0].rows];

/**
 * Spaces do not count, since people copy an IBAN with them.
 * @param {string | null} text
 */
const fold = (text) => (text ?? "").toLowerCase().replace(/\s/g, "");

/** @param {HTMLElement} element a case or a row */
const item = (element) => ({
  element,
  text: [...element.querySelectorAll("bdi")].map((name) => fold(name.textContent)).join("\n"),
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

function filter() {
  const text = fold(valueOf("search"));
  const statuses = valueOf("status").split(" ").filter(Boolean);
  const amount = Number(valueOf("amount"));
  const active = text !== "" || statuses.length > 0 || amount > 0;
  form.classList.toggle("active", active);
  for (const [name, list] of Object.entries(lists)) {
    for (const it of list) {
      const hasStatus = statuses.length === 0 || statuses.some((status) => it.statuses.includes(status));
      const found = it.text.includes(text) || it.stems.includes(stemOf(text));
      it.element.hidden = !(hasStatus && found && it.amount >= amount);
    }
    const shown = list.filter((it) => !it.element.hidden).length;
    byId(name + "-shown").textContent = active ? `${shown} of ${list.length} match` : "";
  }
  byId("decided")?.toggleAttribute("hidden", !document.querySelector("#decided ~ .case:not([hidden])"));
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
 * Makes the target of a link visible, if it is folded.
 * @param {string} hash
 */
function reveal(hash) {
  const target = document.getElementById(hash.slice(1));
  for (let fold = target?.closest("details"); fold; fold = fold.parentElement?.closest("details")) fold.open = true;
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
form.addEventListener("input", filter);
form.addEventListener("change", filter);
form.addEventListener("reset", () => setTimeout(filter));
form.addEventListener("submit", (event) => event.preventDefault());
addEventListener("pageshow", filter);
form.hidden = false;
reveal(location.hash);
