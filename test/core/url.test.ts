// Parts of URLs.

import { expect } from "chai";
import { hostOfUrl } from "../../src/core/url";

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
