import { expect } from "chai";
import { withinLimit } from "./schedule";

describe("withinLimit", () => {
  /** Runs files whose names end in their recorded duration. */
  function run(limit, files, affected, { seed = "1", slowdown = 1 } = {}) {
    let left = limit;
    const secondsOf = (file) => Number(file.slice(1));
    const ran = [];
    for (const [file] of withinLimit({ files, affected, seed, secondsLeft: () => left, secondsOf })) {
      ran.push(file);
      left -= secondsOf(file) * slowdown;
    }
    return ran;
  }
  const files = [..."abcdefgh"].map((letter) => `${letter}100`);

  it("starts with the tests of the newest change, and runs each file once", () => {
    const ran = run(9000, files, [
      ["g100", "not selected"],
      ["c100", "g100"],
    ]);
    expect(ran.slice(0, 2)).to.deep.equal(["g100", "c100"]);
    expect(ran).to.have.members(files);
  });

  it("passes over a file that does not fit, and goes by the time that is really left", () => {
    expect(run(200, ["a900", "b100"], [["a900"]])).to.deep.equal(["b100"]);
    expect(run(500, files, [])).to.have.length(4);
    expect(run(500, files, [], { slowdown: 2 })).to.have.length(2);
  });

  it("leaves time for a sample that reaches every file over the commits", () => {
    const ran = Array.from({ length: 30 }, (_, seed) => run(400, files, [files.slice(0, 5)], { seed: String(seed) }));
    expect([...new Set(ran.flat())]).to.have.members(files);
  });
});
