// Previews a new schema version or compatibility level. The registry authorizes and audits both.

import { nameWords } from "@odradek/base/texts/shell_word";
import { HttpError } from "@odradek/http";
import { permissionObstacles } from "@odradek/operations/assessment/permissions";
import { assessCompatibility, assessNewVersion } from "@odradek/operations/assessment/schemas";
import type { RegistrySchema } from "@odradek/serdes";
import { integer, list, name, object, oneOf, optional, type ParsedBy, text } from "../input.ts";
import type { PreparedTask } from "../plans.ts";
import { commandLine, type RouteContext, route } from "../route.ts";
import { previewOf } from "./operations.ts";
import { comparedText, nullIfStatus, topicOfSubject } from "./schemas.ts";

const FILES = { AVRO: "schema.avsc", PROTOBUF: "schema.proto", JSON: "schema.json" };
const REASONS_MAX = 10;

const VERSION = object({
  subject: name,
  schemaType: oneOf(["AVRO", "PROTOBUF", "JSON"]),
  /** A session keeps up to eight plans in memory. */
  schema: text(256 << 10, 1),
  references: list(
    object({ name: text(), subject: text(), version: integer(1, 2 ** 31 - 1) }),
    100,
  ),
});

function registryCommand({ options }: RouteContext, words: readonly string[]): string {
  return commandLine({ connectionFlags: options.registryFlags ?? [] }, words);
}

function checkVersion({ subject, ...schema }: ParsedBy<typeof VERSION>, context: RouteContext) {
  return context.session.schemas.use(async (registry, { indentSchema }) => {
    const latest = await registry.version(subject).catch(nullIfStatus(404));
    const { isCompatible, messages } = await registry.check(subject, schema);
    // With no version to compare with, the schema itself is invalid.
    if (!isCompatible && latest === null) throw new HttpError(422, messages.join(". "));
    const existing = latest && (await registry.lookup(subject, schema));
    if (existing) {
      const warnings = [`This schema is already version ${existing.version} of ${subject}`];
      return { steps: [], warnings, obstacles: [], difference: null };
    }
    const level = await registry.compatibility(subject);
    const needed = { operation: "Write", topic: topicOfSubject(subject) } as const;
    const obstacles = await permissionObstacles(context.cluster, [needed]);
    if (!isCompatible) {
      obstacles.push(
        `The schema is not ${level} compatible. ${messages.slice(0, REASONS_MAX).join(". ")}`,
      );
    }
    // The registry stores a schema as its parser prints it, whatever the layout of the input.
    const printed = async (one: RegistrySchema): Promise<string> => {
      const { parsed } = await registry.load(one);
      return comparedText({ ...one, schema: indentSchema({ ...one, schema: parsed.text }) });
    };
    return {
      assumptions: { [`the latest version of ${subject}`]: `${latest?.version ?? "none"}` },
      steps: [latest ? `Add a version to ${subject}` : `Create subject ${subject}`],
      warnings: latest ? assessNewVersion(level) : [],
      obstacles,
      difference: latest && { before: await printed(latest), after: await printed(schema) },
    };
  });
}

const planVersion = route({
  input: VERSION,
  needs: ({ subject }) => [["Write", "topic", topicOfSubject(subject)]],
  async run(input, context) {
    const { subject, ...schema } = input;
    const { difference, ...plan } = await checkVersion(input, context);
    const words = [
      "schemas",
      "register",
      ...nameWords("--subject", subject),
      "--file",
      FILES[schema.schemaType],
    ];
    for (const one of schema.references) {
      words.push("--reference", `${one.name}=${one.subject}:${one.version}`);
    }
    const task: PreparedTask = {
      title: `Register a schema for ${subject}`,
      resources: [{ type: "Subject", name: subject }],
      command: registryCommand(context, words),
      replan: () => checkVersion(input, context),
      run: () => context.session.schemas.use((registry) => registry.register(subject, schema)),
    };
    return { ...previewOf(plan, task, context), difference };
  },
});

const planCompatibility = route({
  input: object({
    /** Undefined: the global level. */
    subject: optional(name),
    level: oneOf([
      "BACKWARD",
      "BACKWARD_TRANSITIVE",
      "FORWARD",
      "FORWARD_TRANSITIVE",
      "FULL",
      "FULL_TRANSITIVE",
      "NONE",
    ]),
  }),
  needs: ({ subject }) => [
    subject ? ["AlterConfigs", "topic", topicOfSubject(subject)] : ["AlterConfigs", "cluster"],
  ],
  async run({ subject, level }, context) {
    const { schemas } = context.session;
    const scope = subject ?? "all subjects without their own level";
    // The level may so far be inherited.
    const pin = subject ? [`Keep ${subject} at ${level}, also if the default changes`] : [];
    const replan = async () => {
      const before = await schemas.use((registry) => registry.compatibility(subject));
      const topic = subject && topicOfSubject(subject);
      return {
        assumptions: { [`the compatibility of ${scope}`]: before },
        steps: before === level ? pin : [`Change ${scope} from ${before} to ${level}`],
        warnings: assessCompatibility(before, level),
        obstacles: await permissionObstacles(context.cluster, [
          { operation: "AlterConfigs", topic },
        ]),
      };
    };
    const flags = [...(subject ? nameWords("--subject", subject) : []), "--set", level];
    const task: PreparedTask = {
      title: `Set the compatibility of ${scope}`,
      resources: subject ? [{ type: "Subject", name: subject }] : [],
      command: registryCommand(context, ["schemas", "compatibility", ...flags]),
      replan,
      run: () => schemas.use((registry) => registry.setCompatibility(level, subject)),
    };
    return previewOf(await replan(), task, context);
  },
});

export const SCHEMA_CHANGE_ROUTES = {
  "schemas.planVersion": planVersion,
  "schemas.planCompatibility": planCompatibility,
};
