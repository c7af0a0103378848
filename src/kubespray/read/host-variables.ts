// Evaluates a host's variables as kubespray's plays do: with its role defaults, and with the templates that need no facts.

import { dirname, resolve } from "node:path";
import { inputError } from "../../core/errors";
import type { Site } from "../inventory";
import { EffectiveVariables } from "./effective-variables";

/** Source: kubespray roles/kubespray_defaults and roles/etcd_defaults, v2.13 to v2.31. */
const roleDefaults: Readonly<Record<string, string>> = {
  bin_dir: "/usr/local/bin",
  etcd_data_dir: "/var/lib/etcd",
  etcd_config_dir: "/etc/ssl/etcd",
  etcd_cert_dir: "{{ etcd_config_dir }}/ssl",
  kube_config_dir: "/etc/kubernetes",
  kube_cert_dir: "{{ kube_config_dir }}/ssl",
  kube_override_hostname: "{{ inventory_hostname }}",
  credentials_dir: "{{ inventory_dir }}/credentials",
};

const depthMax = 20;

export class HostVariables extends EffectiveVariables {
  private readonly listedIn: ReadonlyMap<string, string>;

  /** `playbookDirectory` is the value of `playbook_dir`, if it is known. */
  constructor(
    site: Site,
    private readonly playbookDirectory?: string,
  ) {
    super(site);
    this.listedIn = new Map(site.inventory.hosts.map(({ name, position }) => [name, position.file]));
  }

  has(host: string): boolean {
    return this.listedIn.has(host);
  }

  /** Returns undefined if the variable is unset or vault-encrypted. @throws RecoveryError "input" if only Ansible can evaluate it. */
  override text(host: string, name: string): string | undefined {
    const text = this.evaluate(host, name, 0);
    if (text !== null) return text;
    const found = this.winning(host, name);
    const place = found === undefined ? "" : `${found.position.file}:${found.position.line}: `;
    throw inputError(`${place}'${name}' of host '${host}' is a template that only Ansible can evaluate`, {
      hint: `set a literal value for ${host} in the inventory, or collect the facts another way and pass them with --facts FILE`,
    });
  }

  first(host: string, ...names: readonly string[]): string | undefined {
    // Stop at the first value, so that a template in a later variable does not cause an error.
    for (const name of names) {
      const text = this.text(host, name);
      if (text) return text;
    }
    return undefined;
  }

  /** Returns null if the value cannot be known here. */
  private evaluate(host: string, name: string, depth: number): string | undefined | null {
    const value = this.winning(host, name)?.value ?? this.builtIn(host, name);
    if (value === undefined) return name.startsWith("ansible_default_") ? null : undefined;
    if (typeof value === "object") return depth === 0 ? undefined : null;
    const template = String(value);
    if (depth > depthMax || template.includes("{%")) return null;
    // The odd parts are expressions.
    const parts = template
      .split(/\{\{(.*?)\}\}/s)
      .map((part, index) => (index % 2 === 0 ? part : this.expression(host, part, depth + 1)));
    return parts.every((part) => typeof part === "string") ? parts.join("") : null;
  }

  private builtIn(host: string, name: string): string | undefined {
    const file = resolve(this.listedIn.get(host) ?? "");
    const magic: Readonly<Record<string, string | undefined>> = {
      inventory_hostname: host,
      inventory_file: file,
      inventory_dir: dirname(file),
      playbook_dir: this.playbookDirectory,
    };
    return new Map(Object.entries({ ...magic, ...roleDefaults })).get(name);
  }

  /** Knows the filters `default` and `dirname`. */
  private expression(host: string, text: string, depth: number): string | undefined | null {
    const [first = "", ...filters] = text.split("|").map((part) => part.trim());
    let value = this.term(host, first, depth);
    for (const filter of filters) {
      const fallback = /^d(?:efault)?\((.*)\)$/.exec(filter)?.[1]?.trim();
      if (value === null || (fallback === undefined && filter !== "dirname")) return null;
      if (fallback === undefined) value = value && dirname(value);
      else value ??= this.term(host, fallback, depth);
    }
    return value;
  }

  private term(host: string, text: string, depth: number): string | undefined | null {
    const literal = /^(?:'([^']*)'|"([^"]*)"|(\d+))$/.exec(text);
    if (literal !== null) return literal[1] ?? literal[2] ?? literal[3];
    if (/^\w+$/.test(text)) return this.evaluate(host, text, depth);
    const environment = /^lookup\(\s*['"](?:ansible\.builtin\.)?env['"]\s*,\s*['"](\w+)['"]\s*\)$/.exec(text)?.[1];
    if (environment !== undefined) return process.env[environment] ?? "";
    const [, owner, name] = /^hostvars\[(.+?)\]\[(.+?)\]$/.exec(text.replace(/\.(\w+)(?=$|[.[])/g, "['$1']")) ?? [];
    const [other, variable] = [owner, name].map((part) => part && this.term(host, part, depth));
    return other && variable && this.has(other) ? this.evaluate(other, variable, depth) : null;
  }
}
