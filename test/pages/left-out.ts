// The documented commands that the page tests do not run, by prefix, each with the reason.

export const leftOut: Readonly<Record<string, string>> = {
  "npm ci && npm test": "would run these tests inside themselves",
  "npm run bench": "the benchmarks need a lab and take about an hour",
  "npm run --silent bench": "as above",
  "pulumi login --local": "writes to the account's real home directory, whatever HOME is",
  "pulumi package add": "needs a project in another language, and that language's plugin",
};
