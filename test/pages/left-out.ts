// The documented commands that the page tests do not run, by prefix, each with the reason.

export const leftOut: Readonly<Record<string, string>> = {
  "npm ci && npm test": "would run these tests inside themselves",
  "quorate inventory -i inventory/prod/hosts.ini --observe": "needs a kubespray tree: test/real/ansible",
  "KUBESPRAY_DIR=": "runs kubespray's playbook: test/real/ansible",
  "npm run bench": "the benchmarks need a lab and take about an hour",
  "npm run --silent bench": "as above",
  "pulumi login --local": "writes to the account's real home directory, whatever HOME is",
  "pulumi package add": "needs a project in another language, and that language's plugin",
};
