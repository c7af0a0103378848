// What no test types of the pages, and why. A command is named by how it begins.

export const leftOut: Readonly<Record<string, string>> = {
  "npm ci": "it would install the clone anew in which the tests run",
  "git clone <this repository>": "the address is the reader's own",
  "cd quorate": "goes into the clone of the line before",
  "npm run bundle": "typed by test/real/host/bundle.test.ts, which carries it to where no network is",
  "tar -xzf quorate-": "as above",
  "quorate/quorate --version": "as above",
  "ln -s": "as above",
  "mkdir -p /srv/site-state": "needs the user `quorate`",
  "install -d -o quorate": "needs the user `quorate`",
  "systemctl ": "would change the services of this machine",
  "journalctl -u": "reads what those services say",
  "quorate init site --deployment": "typed at a director by test/real/lab/pks-pages.test.ts",
  "quorate doctor --deployment": "as above",
  "quorate inventory -i inventory/prod/hosts.ini --observe": "needs a kubespray tree: test/real/ansible",
  "KUBESPRAY_DIR=": "plays kubespray's playbook: test/real/ansible",
  "npm pack": "typed by test/real/lab/own-project.ts",
  "npm install /path/to": "as above",
  "pulumi ": "needs the Pulumi CLI: test/real/clis",
};
