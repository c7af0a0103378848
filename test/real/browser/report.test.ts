// Tests the report in a real browser: charts, console messages, network requests, text content, keyboard use and printing.

import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { expect } from "chai";
import type { Page } from "playwright-core";
import type { Report } from "../../../src/reports/report";
import { reportOfDrill } from "../../../src/reports/text/drill-report";
import { renderReport } from "../../../src/reports/text/html";
import { reportOfUp } from "../../../src/reports/text/up/report";
import { failedRehearsal } from "../../reports/text/rehearsals";
import { hostileReport, textsOf } from "../../reports/text/reports";
import { kim, upRun } from "../../reports/text/up-runs";
import { play } from "../../simulator/drill/drills";
import { skip } from "../../skip";
import { waitUntil } from "../lab/wait-until";
import { findChromium, type OpenBrowser, openBrowser } from "./chromium";

const axe = fs.readFileSync(createRequire(__filename).resolve("axe-core"), "utf8");
const displays = [
  { colorScheme: "light", width: 1280 },
  { colorScheme: "dark", width: 800 },
  { colorScheme: "dark", width: 390 },
] as const;
const [desktop, , phone] = displays;

/** `charts` is the number of visible charts. `colours` lists the colors that they must contain. */
const pages: readonly {
  readonly name: string;
  readonly make: () => Promise<Report>;
  readonly charts: number;
  readonly colours: readonly string[];
}[] = [
  {
    name: "a drill",
    make: async () => reportOfDrill(await play("zone-outage-without-singletons")),
    charts: 1,
    colours: ["up", "partial", "down"],
  },
  {
    name: "a drill with many steps",
    make: async () => reportOfDrill(await play("lost-two-masters")),
    charts: 1,
    colours: ["up", "partial", "down"],
  },
  {
    name: "a real up",
    make: async () => reportOfUp(await upRun(), kim),
    charts: 1,
    colours: ["up", "partial", "down"],
  },
  { name: "a rehearsal", make: failedRehearsal, charts: 0, colours: [] },
];

interface Visit {
  readonly page: Page;
  readonly messages: string[];
  readonly requests: string[];
}

/** Returns the fill colors of all visible shapes. */
function shapesOf(page: Page): Promise<unknown> {
  return page.evaluate(`[...document.querySelectorAll("figure svg path, figure svg rect, figure svg polygon")]
    .filter((shape) => shape.getBoundingClientRect().width > 0).map((shape) => getComputedStyle(shape).fill)`);
}

/** Returns the computed value of one of the page's color variables. */
function colourOf(page: Page, name: string): Promise<unknown> {
  return page.evaluate(`(() => { const probe = document.createElement("i"); probe.style.color = "var(--${name})";
    document.body.append(probe); const it = getComputedStyle(probe).color; probe.remove(); return it; })()`);
}

/** Returns the visible chart labels that overlap or extend beyond their chart. */
function clashesIn(page: Page): Promise<unknown> {
  return page.evaluate(`[...document.querySelectorAll("figure svg")].flatMap((svg) => {
    const edge = svg.getBoundingClientRect();
    const words = [...svg.querySelectorAll("text")].map((text) => ({ text: text.textContent, box: text.getBoundingClientRect() }))
      .filter(({ box }) => box.width > 0);
    return words.flatMap(({ text, box }, index) => [
      ...(box.left < edge.left - 1 || box.right > edge.right + 1 ? [text + " beyond the edge"] : []),
      ...words.slice(index + 1).filter(({ box: other }) => box.left < other.right && other.left < box.right &&
        box.top + 2 < other.bottom && other.top + 2 < box.bottom).map((other) => text + " on " + other.text),
    ]); })`);
}

/** Returns the report's texts that the page does not show. */
async function missingFrom(page: Page, report: Report): Promise<readonly string[]> {
  // The page shows a command as code, without its backticks.
  const plain = (text: string) => text.replaceAll("`", "").replace(/\s+/g, " ").trim();
  const shown = plain((await page.evaluate("document.body.innerText")) as string);
  return textsOf(report).filter((text) => !shown.includes(plain(text)));
}

const unfold = `document.querySelectorAll("details").forEach((one) => { one.open = true; })`;

describe("a report in the browser", function () {
  this.timeout(120_000);
  let executable = "";
  let folder = "";
  let browser: OpenBrowser | undefined;

  before(async function () {
    this.timeout(600_000);
    const found = await findChromium();
    if ("missing" in found) return skip(this, found.missing);
    executable = found.path;
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-report-"));
  });
  afterEach(async () => {
    await browser?.close();
    browser = undefined;
  });
  after(() => fs.rmSync(folder, { recursive: true, force: true }));

  async function visit(html: string, display: (typeof displays)[number]): Promise<Visit> {
    const file = path.join(folder, "report.html");
    fs.writeFileSync(file, html);
    browser = await openBrowser(executable, display);
    const page = await browser.context.newPage();
    const messages: string[] = [];
    const requests: string[] = [];
    page.on("console", (message) => messages.push(message.text()));
    page.on("pageerror", (error) => messages.push(error.message));
    page.on("request", (request) => requests.push(request.url()));
    await page.goto(pathToFileURL(file).href);
    return { page, messages, requests };
  }

  for (const { name, make, charts, colours } of pages)
    for (const display of displays)
      it(`renders ${name} completely and accessibly, without overflow or requests (${display.colorScheme}, ${display.width} px)`, async () => {
        const report = await make();
        const { page, messages, requests } = await visit(renderReport([report]), display);
        // Charts for other widths are hidden.
        const shown = await page.locator("figure:visible").all();
        expect(shown.length).to.equal(charts);
        for (const chart of shown) expect((await chart.boundingBox())?.width).to.be.above(display.width * 0.75);
        const drawn = await shapesOf(page);
        for (const colour of colours) expect(drawn, colour).to.include(await colourOf(page, colour));
        expect(await clashesIn(page)).to.deep.equal([]);
        await page.evaluate(unfold);
        expect(await page.evaluate("document.documentElement.scrollWidth <= window.innerWidth")).to.equal(true);
        expect(await missingFrom(page, report)).to.deep.equal([]);
        // The page forbids scripts, so axe is injected from outside.
        await page.evaluate(axe);
        const { violations } = (await page.evaluate("axe.run()")) as {
          violations: { id: string; nodes: { html: string }[] }[];
        };
        expect(violations.map(({ id, nodes }) => [id, nodes[0]?.html])).to.deep.equal([]);
        expect([messages, requests]).to.deep.equal([[], [page.url()]]);
      });

  it("prints on white, omits only collapsed sections, and keeps each heading with its chart", async () => {
    const report = reportOfDrill(await play("zone-outage-without-singletons"));
    const { page } = await visit(renderReport([report]), displays[1]);
    const background = () => page.evaluate("getComputedStyle(document.body).backgroundColor");
    expect(await background()).to.equal("rgb(18, 22, 28)");
    await page.emulateMedia({ media: "print" });
    expect(await background()).to.equal("rgb(255, 255, 255)");
    const folded = report.tables.filter(({ isFolded }) => isFolded);
    expect(folded.length).to.equal(1);
    expect(
      await missingFrom(page, { ...report, tables: report.tables.filter(({ isFolded }) => !isFolded) }),
    ).to.deep.equal([]);
    expect(await missingFrom(page, { ...report, tables: folded })).to.include(folded[0]?.title);
    await page.evaluate(unfold);
    expect(await missingFrom(page, report), "expanded sections are printed").to.deep.equal([]);
    const kept = await page.evaluate(`[...document.querySelectorAll("figure")].filter((one) => one.checkVisibility())
      .map((figure) => { const box = figure.parentElement; return [getComputedStyle(box).breakInside, box.querySelector("h2") !== null,
        box.getBoundingClientRect().height < 900]; })`);
    expect(kept).to.deep.equal([["avoid", true, true]]);
  });

  it("shows a scroll hint for a wide table on a phone, but not on a desktop", async () => {
    const html = renderReport([reportOfDrill(await play("zone-outage-without-singletons"))]);
    const signs = `(() => { const table = document.querySelector(".scroll"); return [table.scrollWidth > table.clientWidth,
      table.previousElementSibling.checkVisibility(), getComputedStyle(table).backgroundImage.includes("gradient")]; })()`;
    const { page } = await visit(html, phone);
    expect(await page.evaluate(signs)).to.deep.equal([true, true, true]);
    await page.setViewportSize({ width: desktop.width, height: 900 });
    expect(await page.evaluate(signs)).to.deep.equal([false, false, true]);
  });

  it("lets the keyboard reach everything that expands or scrolls, with a visible focus", async () => {
    const { page } = await visit(renderReport([reportOfDrill(await play("zone-outage-without-singletons"))]), phone);
    const wanted = (await page.evaluate(
      `[...document.querySelectorAll("a[href], summary, [tabindex='0']")].filter((one) => one.checkVisibility()).length`,
    )) as number;
    expect(wanted).to.be.above(4);
    const seen: string[] = [];
    for (let press = 0; press < wanted; press += 1) {
      await page.keyboard.press("Tab");
      seen.push(
        (await page.evaluate(`(() => { const it = document.activeElement; const style = getComputedStyle(it);
        return it.tagName + " " + style.outlineStyle + " " + (it.getAttribute("aria-label") ?? it.textContent); })()`)) as string,
      );
    }
    expect(new Set(seen).size).to.equal(wanted);
    expect(seen.filter((one) => !/^(A|DIV|PRE|SUMMARY) solid /.test(one))).to.deep.equal([]);
    await page.keyboard.press("Enter");
    expect(await page.evaluate("document.activeElement.parentElement.open"), "the last element expands").to.equal(true);
    await page.locator("div.scroll").first().focus();
    await page.keyboard.press("ArrowRight");
    // Playwright's own wait evaluates text in the page, which the page forbids.
    const hasScrolled = async () => (await page.evaluate("document.activeElement.scrollLeft > 0")) === true;
    await waitUntil("the region has scrolled", hasScrolled);
  });

  it("renders hostile names as plain text", async () => {
    const report = hostileReport();
    const { page, messages, requests } = await visit(renderReport([report, report]), desktop);
    expect([messages, requests]).to.deep.equal([[], [page.url()]]);
    expect(await page.evaluate("[document.scripts.length, document.images.length, 'owned' in window]")).to.deep.equal([
      0,
      0,
      false,
    ]);
    await page.evaluate(unfold);
    expect(await missingFrom(page, report)).to.deep.equal([]);
  });
});
