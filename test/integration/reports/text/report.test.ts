// The content and order of the HTML report. Its appearance is tested in test/real/browser.

import { expect } from "chai";
import type { Report } from "../../../../src/reports/report";
import { reportOfDrill } from "../../../../src/reports/text/drill-report";
import { renderReport } from "../../../../src/reports/text/html";
import { reportOfUp } from "../../../../src/reports/text/up/report";
import { failedRehearsal, provedRehearsal } from "../../../reports/text/rehearsals";
import { hostileReport } from "../../../reports/text/reports";
import { kim, upRun } from "../../../reports/text/up-runs";
import { play, playAll } from "../../../simulator/drill/drills";
import { expectWording } from "../../../wording";

/** Returns the text from the first `start` to the next `end`, without tags. */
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

  it("renders a self-contained page with inline charts and no scripts", async () => {
    const html = renderReport([reportOfDrill(await play("zone-outage-without-singletons"))]);
    expect(html.match(/<svg/g)).to.have.length(3);
    expect(html.length, "small enough for email").to.be.below(100_000);
    expect(html).not.to.match(/<script|<link rel="stylesheet"|<img|@import|src=|<iframe/);
    // The only URLs allowed are SVG namespaces, anchors and data URLs.
    const addresses = [...html.matchAll(/(?:href|url)[=(]"?([^")\s>]+)/g)].map(([, address = ""]) => address);
    expect(addresses.filter((address) => !/^(#|data:,)/.test(address))).to.deep.equal([]);
    expect(
      [...html.matchAll(/https?:\/\/[^"\s<]+/g)]
        .map(([address]) => address)
        .filter((one) => !one.startsWith("http://www.w3.org/")),
    ).to.deep.equal([]);
  });

  it("starts with the outcome, cluster, local start time, user and version", async () => {
    const report = reportOfUp(await upRun(), kim);
    const head = textIn(renderReport([report]), "<header", "</header>");
    expect(head).to.include(report.summary);
    expect(head).to.match(/demo of quorate-demo .* \d\d:\d\d:\d\d \(.*\) .*kim on lap .*quorate 1\.2\.3/);
    expectWording(head.replace(/\d+ \w+ \d{4}, \d\d:\d\d:\d\d \(.*?\)/, "<time>").trim());
  });

  it("names who ran a drill and when, or only the version if no author is given", async () => {
    const report = reportOfDrill(await play("zone-outage-without-singletons"));
    const atMs = Date.UTC(2026, 11, 23, 12);
    const played = textIn(renderReport([report], { ...kim, atMs }), "<header", "</header>");
    expect(played).to.match(/Started 23 December 2026, .* By kim on lap Version quorate 1\.2\.3/);
    expect(textIn(renderReport([report]), "<header", "</header>"))
      .to.match(/Version quorate \d/)
      .and.not.match(/Started|By /);
  });

  it("shows the recommended actions first, then the timeline, then the parameters", async () => {
    const html = renderReport([reportOfDrill(await play("zone-outage-without-singletons"))]);
    const headings = [...html.matchAll(/<h2[^>]*>([^<]+)/g)].map(([, text]) => text);
    expect(headings).to.have.length(7);
    expectWording(headings);
  });

  const makers: readonly (readonly [name: string, make: () => Promise<Report>])[] = [
    ["a real run", async () => reportOfUp(await upRun(), kim)],
    ["a control-plane drill", async () => reportOfDrill(await play("lost-one-master"))],
    ["a BOSH drill", async () => reportOfDrill(await play("pks-lost-job-directory"))],
    ["a rehearsal", provedRehearsal],
    ["a rehearsal that fails", failedRehearsal],
  ];
  for (const [name, make] of makers)
    it(`has no code identifiers in the headings, steps and states of ${name}`, async () => {
      const html = renderReport([await make()]);
      const labels = [
        ...html.matchAll(/<(h[1-4]|strong|dt|span class="badge[^>]*)>(.*?)<\/(?:h[1-4]|strong|dt|span)>/g),
      ];
      expect(labels.length).to.be.above(5);
      expect(
        labels
          .map(([, , text]) => text)
          .filter((text) => /[a-z][A-Z]|(pod|manifest|etcd)-(not|differs|member)/.test(text ?? "")),
      ).to.deep.equal([]);
    });

  it("colours the header by the verdict, and uses no red for a passing rehearsal", async () => {
    const head = (report: Report) => /<div class="head (\w+)/.exec(renderReport([report]))?.[1];
    const proved = await provedRehearsal();
    expect([head(proved), head(await failedRehearsal())]).to.deep.equal(["up", "down"]);
    expect(textIn(renderReport([proved]), "<header", "</header>")).to.include(proved.summary);
    expectWording(proved.summary);
    expect(renderReport([{ ...proved, topologies: [] }])).not.to.match(/class="(fill-|badge )down/);
  });

  it("folds long commands and shows short ones", () => {
    const [step] = hostileReport().steps;
    const withCommand = (lines: number) =>
      renderReport([{ ...hostileReport(), steps: step ? [{ ...step, command: "true\n".repeat(lines) }] : [] }]);
    expect(withCommand(7)).to.match(/<details><summary>7 lines of commands<\/summary><pre/);
    expect(withCommand(6)).not.to.match(/lines of commands/);
  });

  it("is deterministic", () => {
    expect(renderReport([hostileReport()])).to.equal(renderReport([hostileReport()]));
  });

  it("escapes all input, in the page and in the charts", () => {
    const html = renderReport([hostileReport()]);
    expect(html).not.to.match(/<script|<img|<iframe|onerror="/);
    expect(html).to.include("&lt;script&gt;");
  });

  it("leaves out the parts that a report does not have", () => {
    const none = { actions: [], tallies: [], lanes: [], figures: [], events: [] };
    const html = renderReport([{ ...hostileReport(), ...none, topologies: [], steps: [], tables: [], notes: [] }]);
    expect(html).not.to.match(/<svg|<section/);
  });

  it("shows both designs of a comparison in order, and their shared sections once", async () => {
    const designs = (await playAll("zone-outage-with-singletons", {}, "zones")).map(reportOfDrill);
    const html = renderReport(designs);
    expect(designs.map(({ isGood }) => isGood)).to.deep.equal([false, true]);
    const verdicts = [...html.matchAll(/(\d) zones: [^<.]+/g)];
    expect(verdicts.map(([, zones]) => zones)).to.deep.equal(["2", "3"]);
    expectWording(verdicts.map(([text]) => text));
    const shared = ["Version", "Recommended actions", ">Assumptions"];
    expect(html.match(new RegExp(shared.join("|"), "g"))).to.deep.equal(shared);
    const ids = [...html.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id);
    expect(ids).to.deep.equal([...new Set(ids)]);
  });
});
