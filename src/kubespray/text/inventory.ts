// Renders inventories and the other templates in templates/kubespray from plain data.

import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import Handlebars, { type HelperDelegate, type HelperOptions } from "handlebars";
import { templateError } from "../../core/errors";
import { packageRoot } from "../../core/package-root";
import type { Inventory, InventoryComment, SectionPart } from "../inventory";
import { addTo } from "../read/group-tree";
import { type IniLine, quote } from "./inventory-quoting";

export const templateDirectory = join(packageRoot, "templates/kubespray");

const engine = Handlebars.create();
// Ansible's templates use the same braces as Handlebars. `{{j "x"}}` prints `{{ x }}`, for Ansible to evaluate later.
engine.registerHelper("j", (expression: string) => `{{ ${expression} }}`);
engine.registerHelper("q", (kind: string, value: unknown) => quote(kind, requireDefined(value)));
// Handlebars' strict mode does not check helper arguments, so a misspelled name would silently render as empty.
for (const name of ["each", "if"]) {
  const original: HelperDelegate | undefined = engine.helpers[name];
  engine.registerHelper(name, function (this: unknown, value: unknown, options: HelperOptions): unknown {
    return original?.call(this, requireDefined(value), options);
  });
}

function requireDefined(value: unknown): unknown {
  if (value === undefined) throw new Error("the template refers to an undefined value");
  return value;
}

const compiled = new Map<string, HandlebarsTemplateDelegate>();

function registerParts(): void {
  const directory = join(templateDirectory, "parts");
  for (const file of readdirSync(directory))
    engine.registerPartial(basename(file, ".hbs"), readFileSync(join(directory, file), "utf8"));
}

/**
 * Renders a template from templates/kubespray.
 * @throws RecoveryError "template" if the template refers to an undefined value.
 */
export function renderInventoryTemplate(name: string, view: object): string {
  if (compiled.size === 0) registerParts();
  let template = compiled.get(name);
  if (template === undefined) {
    template = engine.compile(readFileSync(join(templateDirectory, name), "utf8"), {
      noEscape: true,
      strict: true,
    });
    compiled.set(name, template);
  }
  try {
    return template(view);
  } catch (cause) {
    throw templateError(name, cause instanceof Error ? cause.message : String(cause), { cause });
  }
}

/** Renders an INI inventory. [all] lists each host with its variables, and the other groups list only names. */
export function renderIniInventory(inventory: Inventory): string {
  const placed = new Map<string, InventoryComment[]>();
  for (const comment of inventory.comments) addTo(placed, `${comment.part} ${comment.group ?? ""}`, comment);
  const section = (group: string, part: SectionPart, entries: readonly SectionEntry[]) =>
    renderedSection(group, part, entries, placed.get(`${part} ${group}`) ?? []);
  const sections = [section("all", "hosts", inventory.hosts)];
  for (const { name, hosts, children, variables } of inventory.groups) {
    const isImplied = name === "all" || name === "ungrouped";
    // An empty section declares the group: kubespray needs broken_etcd to exist even when nothing is broken.
    if (!isImplied && (hosts.length > 0 || children.length === 0))
      sections.push(section(name, "hosts", hosts.map(bare)));
    if (children.length > 0) sections.push(section(name, "children", children.map(bare)));
    if (variables.length > 0) sections.push(section(name, "vars", variables));
  }
  const head = inventory.comments.filter((comment) => comment.group === undefined);
  return renderInventoryTemplate("hosts.ini.hbs", { comments: head.map((comment) => comment.text), sections });
}

/** Renders a YAML inventory, with all comments at the top. */
export function renderYamlInventory(inventory: Inventory): string {
  const all = inventory.groups.find((group) => group.name === "all");
  const groups = inventory.groups
    .filter((group) => group.name !== "all")
    .map((group) => ({ ...group, isEmpty: group.hosts.length + group.children.length + group.variables.length === 0 }));
  return renderInventoryTemplate("hosts.yml.hbs", {
    comments: inventory.comments.map((comment) => comment.text),
    hosts: inventory.hosts,
    variables: all?.variables ?? [],
    groups,
  });
}

/** Renders an inventory in its original format. */
export function renderInventory(inventory: Inventory): string {
  return inventory.format === "ini" ? renderIniInventory(inventory) : renderYamlInventory(inventory);
}

type SectionEntry = Exclude<IniLine, string>;

function bare({ name }: { readonly name: string }): SectionEntry {
  return { name, variables: [] };
}

function renderedSection(
  group: string,
  part: SectionPart,
  entries: readonly SectionEntry[],
  comments: readonly InventoryComment[],
) {
  const commentsOf = new Map<string, string[]>();
  for (const { text, before = "" } of comments) addTo(commentsOf, before, text);
  const lines: IniLine[] = [];
  const placed = new Set<string>();
  for (const entry of entries) {
    const own = commentsOf.get(entry.name);
    if (own !== undefined) placed.add(entry.name);
    for (const text of own ?? []) lines.push(text);
    lines.push(entry);
  }
  // Put the remaining comments at the end of the section: trailing comments, and comments whose entry was removed.
  for (const { text, before = "" } of comments) if (!placed.has(before)) lines.push(text);
  return { header: part === "hosts" ? group : `${group}:${part}`, lines };
}
