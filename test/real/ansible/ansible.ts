// The real Ansible for tests: ansible-core in a virtual environment that is kept outside the work tree.

import { execFile, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

const run = promisify(execFile);

/** The versions of ansible-core that are tested, each with the kubespray release that needs it. */
export const kubesprayTags: Readonly<Record<string, string>> = { "2.18": "v2.31.0", "2.19": "v2.32.0" };

const ansibleVersion = process.env.QUORATE_TEST_ANSIBLE ?? "2.18";

/** ansible-core 2.19 does not start on Python 3.15: it patches a function that `dataclasses` no longer has. */
const pythonVersion = readFileSync(join(__dirname, "../../../.python-version"), "utf8").trim();

/** Returns the kubespray release that matches this run's ansible-core. */
export function kubesprayTag(): string {
  const tag = kubesprayTags[ansibleVersion];
  if (tag === undefined) throw new Error(`QUORATE_TEST_ANSIBLE must be ${Object.keys(kubesprayTags).join(" or ")}`);
  return tag;
}

/** Ansible's programs, or the reason why they are unavailable. */
export type AnsibleTools =
  | { readonly kind: "ready"; readonly inventory: string; readonly playbook: string; readonly home: string }
  | { readonly kind: "missing"; readonly reason: string };

/** A kubespray checkout with the Ansible that it requires, or the reason why it is unavailable. */
export type KubesprayTools =
  | { readonly kind: "ready"; readonly directory: string; readonly tools: AnsibleTools & { readonly kind: "ready" } }
  | { readonly kind: "missing"; readonly reason: string };

const found = new Map<string, Promise<AnsibleTools>>();

/** Finds or installs ansible-core; the first call on a machine takes about ten seconds. */
export function ansibleTools(version = ansibleVersion): Promise<AnsibleTools> {
  // kubespray's checks need netaddr.
  const tools = found.get(version) ?? install(`ansible-${version}`, [`ansible-core==${version}.*`, "netaddr==1.3.0"]);
  found.set(version, tools);
  return tools;
}

/** Returns the checkout in QUORATE_TEST_KUBESPRAY, and installs its requirements.txt (about a minute, once). */
export async function kubesprayTools(): Promise<KubesprayTools> {
  const directory = process.env.QUORATE_TEST_KUBESPRAY;
  if (directory === undefined) return { kind: "missing", reason: "QUORATE_TEST_KUBESPRAY is not set" };
  const requirements = join(directory, "requirements.txt");
  if (!existsSync(requirements)) return { kind: "missing", reason: `${directory} has no requirements.txt` };
  const digest = createHash("sha256").update(readFileSync(requirements)).digest("hex").slice(0, 12);
  // Mitogen makes kubespray's playbooks several times faster on lab hosts.
  const tools = await install(`ansible-kubespray-mitogen-${digest}`, ["-r", requirements, "mitogen==0.3.*"]);
  return tools.kind === "missing" ? tools : { kind: "ready", directory, tools };
}

async function install(name: string, packages: readonly string[]): Promise<AnsibleTools> {
  const cache = join(process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache"), "quorate");
  const folder = join(cache, `${name}-python-${pythonVersion}`);
  const mark = join(folder, "complete");
  try {
    if (!existsSync(mark)) {
      mkdirSync(cache, { recursive: true });
      // A virtual environment cannot be moved into place, so delete any incomplete one.
      rmSync(folder, { recursive: true, force: true });
      await run(`python${pythonVersion}`, ["-m", "venv", folder]);
      const options = ["install", "--quiet", "--disable-pip-version-check"];
      await run(join(folder, "bin", "pip"), [...options, ...packages], { timeout: 400_000 });
      writeFileSync(join(folder, "ansible.cfg"), "[defaults]\n");
      writeFileSync(mark, "");
    }
  } catch (error) {
    const lines = error instanceof Error ? error.message.trim().split("\n") : [String(error)];
    return { kind: "missing", reason: `could not install ${name}: ${lines.at(-1)}` };
  }
  const bin = join(folder, "bin");
  return {
    kind: "ready",
    inventory: join(bin, "ansible-inventory"),
    playbook: join(bin, "ansible-playbook"),
    home: folder,
  };
}

/** The output of `ansible-inventory --list`. */
export interface AnsibleListing {
  readonly _meta: { readonly hostvars: Readonly<Record<string, Readonly<Record<string, unknown>>>> };
  readonly [group: string]: { readonly hosts?: readonly string[]; readonly children?: readonly string[] } | object;
}

/** Python prints NaN and Infinity, which JSON does not have. */
function parseListing(text: string): AnsibleListing {
  const quoted = text.replace(/"(?:[^"\\]|\\.)*"|(NaN|-?Infinity)/g, (token, number) =>
    number === undefined ? token : `{"$float": "${number}"}`,
  );
  return JSON.parse(quoted, (_key, value) => (value?.$float === undefined ? value : Number(value.$float)));
}

/** Reads an inventory with the real Ansible. Vault values are not decrypted. */
export async function listWithAnsible(
  tools: AnsibleTools & { readonly kind: "ready" },
  path: string,
): Promise<AnsibleListing> {
  const { stdout } = await run(tools.inventory, ["-i", path, "--list"], {
    maxBuffer: 256 * 1024 * 1024,
    env: ansibleEnvironment(tools),
  });
  return parseListing(stdout);
}

/** Lists many inventories, and loads Ansible only once. */
export interface AnsibleLister {
  list(path: string): Promise<AnsibleListing>;
  close(): void;
}

/** Loads ansible-inventory. One inventory is listed at a time. */
export function openLister(tools: AnsibleTools & { readonly kind: "ready" }): AnsibleLister {
  const script = join(__dirname, "list-inventories.py");
  const child = spawn(join(dirname(tools.inventory), "python"), [script], {
    env: ansibleEnvironment(tools),
    stdio: ["pipe", "pipe", "inherit"],
  });
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    list: async (path) => {
      child.stdin.write(`${path}\n`);
      const answer = await answers.next();
      if (answer.done === true) throw new Error(`${script} exited`);
      const [exitCode, output, errors] = JSON.parse(answer.value) as readonly [number, string, string];
      if (exitCode !== 0) throw new Error(`ansible-inventory failed for ${path}: exit ${exitCode}, ${errors}`);
      return parseListing(output);
    },
    close: () => child.stdin.end(),
  };
}

/** Returns an environment that isolates Ansible from this machine's configuration. */
export function ansibleEnvironment(tools: AnsibleTools & { readonly kind: "ready" }): NodeJS.ProcessEnv {
  const { PATH, HOME } = process.env;
  return {
    PATH,
    HOME,
    LC_ALL: "C.UTF-8",
    ANSIBLE_CONFIG: join(tools.home, "ansible.cfg"),
    ANSIBLE_LOCALHOST_WARNING: "False",
    ANSIBLE_INVENTORY_UNPARSED_FAILED: "True",
  };
}
