// Parts of URLs.

import { expect } from "chai";
import { hostOfUrl, includesUrl, replaceHost } from "../../src/core/url";

it("hostOfUrl returns the host of an http(s) URL, including IPv6, and undefined for anything else", () => {
  const urls = [
    "https://cp-0:2380",
    "http://10.0.0.1:2379/",
    "https://[fd00::1]:2380",
    "https://cp-0",
    "cp-0:2380",
    "",
  ];
  expect(urls.map(hostOfUrl)).to.deep.equal(["cp-0", "10.0.0.1", "fd00::1", "cp-0", undefined, undefined]);
});

it("includesUrl ignores the spelling of a host, but not the scheme or the port", () => {
  const listed = ["https://[fd00::1]:2380", "https://10.0.0.1:2380", "https://cp-0.lab:2380"];
  for (const host of ["[FD00:0:0:0:0:0:0:0001]", "[::ffff:10.0.0.1]", "CP-0.lab."])
    expect(includesUrl(listed, `https://${host}:2380`), host).to.equal(true);
  for (const url of ["http://[fd00::1]:2380", "https://[fd00::1]:238", "https://[fd00::10]:2380"])
    expect(includesUrl(listed, url), url).to.equal(false);
});

it("replaceHost replaces only complete hosts, and an IPv6 address in any spelling", () => {
  expect(
    replaceHost("IP:FD00:0:0:0:0:0:0:1 https://[fd00::01]:1 =fd00::1, fd00::1:2 fd00::11", "fd00::1", "X"),
  ).to.equal("IP:X https://[X]:1 =X, fd00::1:2 fd00::11");
  expect(replaceHost("//a.lab:1 aa.lab a.lab.org", "a.lab", "X")).to.equal("//X:1 aa.lab a.lab.org");
});
