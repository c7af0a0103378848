// Runs the commands of each page that works with a simulated control plane, in the page's order.

import { fullRunOnly } from "../../matrix";
import { longPages, simulatedPages } from "../../pages/simulated-pages";
import { SimulatedSite } from "../../pages/simulated-site";
import { typePage } from "../../pages/typed-row";

describe("the documented commands on simulated nodes", function () {
  this.timeout(600_000);

  const pages = Object.entries(simulatedPages).map(([name, rows]) => ({ name, rows }));
  const isLong = ({ name }: { readonly name: string }) => longPages.includes(name);
  const long = fullRunOnly("pages that take minutes", pages.filter(isLong));
  for (const { name, rows } of [...pages.filter((page) => !isLong(page)), ...long])
    it(`${name} works as documented`, async () => {
      const site = await SimulatedSite.open();
      try {
        await typePage(name, rows, site);
      } finally {
        await site.remove();
      }
    });
});
