// The page as text: what is in it, in which order, and what is not. How it looks is tested in test/real/browser.

import { expect } from "chai";
import type { Report } from "../../../src/reports/report";
import { reportOfDrill } from "../../../src/reports/text/drill-report";
import { renderReport } from "../../../src/reports/text/report";
import { reportOfUp } from "../../../src/reports/text/up-report";
import { play, playAll } from "../../simulator/drill/drills";
import { failedRehearsal, provedRehearsal } from "./rehearsals";
import { hostileReport } from "./reports";
import { kim, upRun } from "./up-runs";

/** The text between the first of these tags and its end, without the tags in it. */
function textIn(html: string, start: string, end: string): string {
  const from = html.indexOf(start);
  return html
    .slice(from, html.indexOf(end, from))
    .replace(/<[^>]+>/g, " ")
    .replace(/\s+/g, " ");
}

describe("renderReport", function () {
  // The chart library takes a while to load on a busy machine.
  this.timeout(60_000);

  it("makes one page with its charts in it and nothing to fetch or to run", async () => {
    const html = renderReport([reportOfDrill(await play("seed-004-outage-2"))]);
    expect(html.match(/<svg/g)).to.have.length(3);
    expect(html.length, "to be sent by mail").to.be.below(100_000);
    expect(html).not.to.match(/<script|<link rel="stylesheet"|<img|@import|src=|<iframe/);
    // The only addresses are names: of SVG, and pages within the page.
    const addresses = [...html.matchAll(/(?:href|url)[=(]"?([^")\s>]+)/g)].map(([, address = ""]) => address);
    expect(addresses.filter((address) => !/^(#|data:,)/.test(address))).to.deep.equal([]);
    expect(
      [...html.matchAll(/https?:\/\/[^"\s<]+/g)]
        .map(([address]) => address)
        .filter((one) => !one.startsWith("http://www.w3.org/")),
    ).to.deep.equal([]);
  });

  it("begins with how it ended, which cluster, when by the local clock, by whom and with which version", async () => {
    const head = textIn(renderReport([reportOfUp(await upRun(), kim)]), "<header", "</header>");
    expect(head).to.match(
      /A simulated run 2 of 3 nodes are as declared; cp-0, cp-1 repaired; cp-2 cannot be reached\./,
    );
    expect(head).to.match(
      /Cluster demo of quorate-demo Begun \d+ \w+ \d{4}, \d\d:\d\d:\d\d \(.*\) By kim on lap Version quorate 1\.2\.3/,
    );
  });

  it("names who played a drill, and the version alone where nobody is named", async () => {
    const report = reportOfDrill(await play("seed-004-outage-2"));
    const atMs = Date.UTC(2026, 11, 23, 12);
    const played = textIn(renderReport([report], { ...kim, atMs }), "<header", "</header>");
    expect(played).to.match(/Played 23 December 2026, .* By kim on lap Version quorate 1\.2\.3/);
    expect(textIn(renderReport([report]), "<header", "</header>"))
      .to.match(/Version quorate \d/)
      .and.not.match(/Played|By /);
  });

  it("says what to do before what happened, and that before the parameters", async () => {
    const html = renderReport([reportOfDrill(await play("seed-004-outage-2"))]);
    const headings = [...html.matchAll(/<h2[^>]*>([^<]+)/g)].map(([, text]) => text);
    expect(headings).to.deep.equal([
      "What to do when",
      "How long each was away, and what was promised",
      "What happened, by the drill&#x27;s own clock",
      "Right after the fault",
      "Assumed",
      "Beside what was written down",
      "Parameters of the model",
    ]);
  });

  const makers: readonly (readonly [name: string, make: () => Promise<Report>])[] = [
    ["a real run", async () => reportOfUp(await upRun(), kim)],
    ["a drill of masters", async () => reportOfDrill(await play("lost-one-master"))],
    ["a drill at a director", async () => reportOfDrill(await play("seed-000"))],
    ["a rehearsal", provedRehearsal],
    ["a rehearsal that fails", failedRehearsal],
  ];
  for (const [name, make] of makers)
    it(`has no names of code in the headings, steps and states of ${name}`, async () => {
      const html = renderReport([await make()]);
      const told = [...html.matchAll(/<(h[1-4]|strong|dt|span class="badge[^>]*)>(.*?)<\/(?:h[1-4]|strong|dt|span)>/g)];
      expect(told.length).to.be.above(5);
      expect(
        told
          .map(([, , text]) => text)
          .filter((text) => /[a-z][A-Z]|(pod|manifest|etcd)-(not|differs|member)/.test(text ?? "")),
      ).to.deep.equal([]);
    });

  it("has the colour of its verdict at its top, and no red in a rehearsal that proves the plan", async () => {
    const head = (report: Report) => /<div class="head (\w+)/.exec(renderReport([report]))?.[1];
    const proved = await provedRehearsal();
    expect([head(proved), head(await failedRehearsal())]).to.deep.equal(["up", "down"]);
    expect(textIn(renderReport([proved]), "<header", "</header>")).to.include("The plan is safe");
    expect(renderReport([{ ...proved, topologies: [] }])).not.to.match(/class="(fill-|badge )down/);
  });

  it("folds commands of many lines and shows those of few", () => {
    const [step] = hostileReport().steps;
    const withCommand = (lines: number) =>
      renderReport([{ ...hostileReport(), steps: step ? [{ ...step, command: "true\n".repeat(lines) }] : [] }]);
    expect(withCommand(7)).to.match(/<details><summary>7 lines of commands<\/summary><pre/);
    expect(withCommand(6)).not.to.match(/lines of commands/);
  });

  it("is the same for the same report", () => {
    expect(renderReport([hostileReport()])).to.equal(renderReport([hostileReport()]));
  });

  it("escapes whatever it is given, in the page and in the charts", () => {
    const html = renderReport([hostileReport()]);
    expect(html).not.to.match(/<script|<img|<iframe|onerror="/);
    expect(html).to.include("&lt;script&gt;");
  });

  it("leaves out the parts that a report does not have", () => {
    const none = { actions: [], tallies: [], lanes: [], figures: [], events: [] };
    const html = renderReport([{ ...hostileReport(), ...none, topologies: [], steps: [], tables: [], notes: [] }]);
    expect(html).not.to.match(/<svg|<section/);
  });

  it("shows the two designs of a comparison one after the other, and says once what holds for both", async () => {
    const designs = (await playAll("seed-004-outage-1", {}, "zones")).map(reportOfDrill);
    const html = renderReport(designs);
    expect([...html.matchAll(/\d zones: \w+/g)].map(String)).to.deep.equal(["2 zones: Still", "3 zones: All"]);
    expect(html.match(/What to do when|>Assumed|Version/g)).to.deep.equal(["Version", "What to do when", ">Assumed"]);
    const ids = [...html.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id);
    expect(ids).to.deep.equal([...new Set(ids)]);
  });
});
