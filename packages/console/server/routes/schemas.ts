// Lists the subjects of this node's schema registry, and shows their versions.

import { readAccess } from "@odradek/operations/snapshot/access";
import type { RegistrySchema } from "@odradek/serdes";
import { int32, name, object, oneOf, optional } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import { route } from "../route.ts";

export function nullIfStatus(status: number): (error: unknown) => null {
  return (error) => {
    if (error instanceof Error && "status" in error && error.status === status) return null;
    throw error;
  };
}

/** Listing a subject, reading its schemas and reading its level need three different ACLs. */
const unlessDenied = nullIfStatus(403);

/** The topic whose ACLs apply to a subject. */
export function topicOfSubject(subject: string): string {
  return subject.replace(/(?<=.)-(key|value)$/, "");
}

/** The text by which two versions are compared. `schema` is already indented. */
export function comparedText({ schemaType, schema, references }: RegistrySchema): string {
  const lines = references.map((one) => `Reference: ${one.name}=${one.subject}:${one.version}`);
  return [`Format: ${schemaType}`, ...lines, "", schema.trimEnd()].join("\n");
}

const listSubjects = route({
  input: object(PAGING),
  async run(paging, { cluster, session: { schemas } }) {
    if (!schemas.isEnabled) {
      return { rows: [], total: 0, page: 0, pageSize: 0, isEnabled: false, compatibility: null };
    }
    // The registry logs each denial, and the page polls.
    const mayReadLevel = (await readAccess(cluster))("DescribeConfigs");
    return await schemas.use(async (registry) => {
      const subjects = (await registry.subjects()).map((subject) => ({ subject }));
      const page = pageOf(subjects, paging, ({ subject }) => [subject]);
      const rows = page.rows.map(async ({ subject }) => {
        const latest = await registry.version(subject).catch(unlessDenied);
        const { version = null, id = null, schemaType = null } = latest ?? {};
        const compatibility = await registry.compatibility(subject).catch(unlessDenied);
        return { subject, version, id, schemaType, compatibility };
      });
      return {
        ...page,
        rows: await Promise.all(rows),
        isEnabled: true,
        compatibility: mayReadLevel ? await registry.compatibility().catch(unlessDenied) : null,
      };
    });
  },
});

const describeSubject = route({
  input: object({ subject: name, version: optional(int32), against: optional(int32) }),
  needs: ({ subject }) => [["Read", "topic", topicOfSubject(subject)]],
  run: ({ subject, version, against }, { session }) =>
    session.schemas.use(async (registry, { indentSchema }) => {
      const read = async (wanted: number | undefined) => {
        const found = await registry.version(subject, wanted);
        return { ...found, schema: indentSchema(found) };
      };
      const shown = await read(version);
      const before = against === undefined ? undefined : comparedText(await read(against));
      return {
        versions: await registry.versions(subject),
        compatibility: await registry.compatibility(subject).catch(unlessDenied),
        shown,
        difference: before === undefined ? null : { against, before, after: comparedText(shown) },
      };
    }),
});

/** The latest schema with which a topic's keys or values are encoded. */
const describeEncoding = route({
  input: object({ topic: name, part: oneOf(["key", "value"]) }),
  needs: ({ topic }) => [["Read", "topic", topic]],
  async run({ topic, part }, { session: { schemas } }) {
    const subject = await schemas.subjectOf(topic, part);
    if (subject === undefined) return { schema: null };
    return await schemas.use(async (registry) => {
      const latest = await registry.version(subject);
      const { schemaType } = latest;
      const loaded = schemaType === "PROTOBUF" ? await registry.load(latest) : undefined;
      return { schema: { subject, schemaType, messages: loaded?.parsed.recordNames ?? [] } };
    });
  },
});

export const SCHEMA_ROUTES = {
  "schemas.list": listSubjects,
  "schemas.describe": describeSubject,
  "schemas.ofTopic": describeEncoding,
};
