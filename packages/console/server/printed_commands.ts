// Makes the commands in a response work as shown: it adds the connection flags, and replaces a
// generic grant with the ACL change that the signed-in user needs.

import type { AppAccess } from "@odradek/http";
import { CLUSTER, type Operation, type Principal, type Resource } from "@odradek/network";
import { needsDescribe } from "@odradek/operations/acls/explain";
import { grantedBy } from "@odradek/operations/assessment/permissions";
import { COMMANDS, splitAtCommands } from "@odradek/operations/commands";
import { shellWord } from "@odradek/base/texts/shell_word";
import { ACL_OPERATIONS, ACL_PATTERN_TYPES } from "@odradek/protocol/acls";
import type { ConsoleOptions } from "./options.ts";
import { commandLine, type NeededAcl } from "./route.ts";

const TYPES = {
  "topic": "Topic",
  "group": "Group",
  "transactional-id": "TransactionalId",
} as const;

/** The page has checkboxes in place of these flags. */
const CHECKBOXES = [
  ["Use --force to accept this", 'Select "Accept the risks that the plan names" to proceed'],
  ["Use --force to continue anyway", 'Select "Continue even if the broker cannot stop safely"'],
  [
    "Use --allow-unknown to proceed anyway",
    'Select "Proceed even if topics are hidden or a broker does not respond"',
  ],
] as const;

/** The fields of responses that hold messages of the operations, and never records or names. */
const MESSAGE_FIELDS = ["obstacles", "warnings", "missingPermissions", "unknown", "findings"];

interface CommandReader {
  readonly principal: Principal;
  readonly clientAddress: string;
}

export class PrintedCommands {
  readonly #access: AppAccess;
  readonly #options: ConsoleOptions;
  readonly #reader: CommandReader;

  constructor(
    access: AppAccess,
    options: ConsoleOptions,
    { principal, clientAddress }: CommandReader,
  ) {
    this.#access = access;
    this.#options = options;
    this.#reader = { principal, clientAddress };
  }

  /** The commands that give the user those of the permissions that it lacks. */
  grants(needed: readonly NeededAcl[]): string[] {
    return [...new Set(needed.flatMap((acl) => this.#grant(acl) ?? []))];
  }

  inText(message: string): string {
    const text = CHECKBOXES.reduce((last, [flag, box]) => last.replace(flag, box), message);
    return splitAtCommands(text)
      .map((part, i) => (i % 2 === 0 ? part : `\`${this.#completed(part)}\``))
      .join("");
  }

  /** Returns a copy, since a response may be a cached reading. */
  inResponse(response: object): object {
    const lists = Object.entries(response).flatMap(([field, list]) =>
      MESSAGE_FIELDS.includes(field) && Array.isArray(list)
        ? [[field, list.map((item) => this.#inItem(item))]]
        : [],
    );
    return lists.length === 0 ? response : { ...response, ...Object.fromEntries(lists) };
  }

  #inItem(item: string | { readonly message?: string; readonly remedy?: string }): unknown {
    if (typeof item === "string") return this.inText(item);
    const { message, remedy } = item;
    return {
      ...item,
      message: message && this.inText(message),
      remedy: remedy && this.inText(remedy),
    };
  }

  #completed(command: string): string {
    const granted = grantedBy(command);
    if (granted === undefined)
      return [command, ...this.#options.connectionFlags.map(shellWord)].join(" ");
    const { operation, resource } = granted;
    const acl: NeededAcl =
      resource.name === undefined ? [operation, "cluster"] : [operation, "topic", resource.name];
    return this.#grant(acl) ?? this.#allow(acl);
  }

  #allow([operation, type, name]: NeededAcl): string {
    const { principal } = this.#reader;
    const entry = {
      principal: `${principal.type}:${principal.name}`,
      operation,
      resource: { type, name },
    };
    return commandLine(this.#options, COMMANDS.allow(entry));
  }

  /** A Deny overrides every Allow, so it must be removed instead. */
  #grant(acl: NeededAcl): string | undefined {
    const [, type, name = ""] = acl;
    const operation = acl[0] as Operation;
    const resource: Resource = type === "cluster" ? CLUSTER : { type: TYPES[type], name };
    const caller = { ...this.#reader, api: "console" };
    const deny =
      this.#access.denyingAcl(caller, operation, resource) ??
      (needsDescribe({ operation, resource })
        ? this.#access.denyingAcl(caller, "Describe", resource)
        : undefined);
    if (deny === undefined) {
      return this.#access.allows(caller, operation, resource) ? undefined : this.#allow(acl);
    }
    const [denied = ""] =
      Object.entries(ACL_OPERATIONS).find(([, code]) => code === deny.operation) ?? [];
    const words = COMMANDS.removeDeny({
      principal: deny.principal,
      host: deny.host,
      operation: denied,
      resource: { type, name: deny.resourceName },
      isPrefixed: deny.patternType === ACL_PATTERN_TYPES.Prefixed,
    });
    return commandLine(this.#options, words);
  }
}
