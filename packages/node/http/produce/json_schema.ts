// Validates values against a user's JSON Schema. The command line compiles a schema to code, which
// a node must not do, so this interprets it. A timeout stops a pattern that takes exponential time.

import { createContext, Script } from "node:vm";
import { type Schema, Validator } from "@cfworker/json-schema";
import { reason } from "@odradek/base";
import { SchemaMismatch } from "@odradek/client";
import { InvalidSchema, type JsonEncoder } from "@odradek/serdes";
import type { LoadedSchema } from "@odradek/serdes/registry/schema_registry";
import { ProduceError } from "./errors.ts";

const DRAFTS = { 4: "4", 7: "7", 2019: "2019-09", 2020: "2020-12" } as const;
/** It only resolves relative references. Nothing is fetched. */
const BASE_URI = "https://schemas.invalid/root";
const VALIDATION_MS_MAX = 1000;
const ID_BYTES = 5;

/** Call `encode` only in `withTimeLimit`. Throws InvalidSchema. */
export function jsonSchemaEncoder(schema: LoadedSchema, id: number): JsonEncoder {
  const validator = asInvalidSchema(() => validatorOf(schema));
  return {
    encode(json) {
      const value: unknown = JSON.parse(json);
      const { valid, errors } = asInvalidSchema(() => validator.validate(value));
      const last = errors.at(-1);
      if (!valid)
        throw new SchemaMismatch([{ message: `${last?.instanceLocation}: ${last?.error}` }]);
      const bytes = Buffer.concat([Buffer.alloc(ID_BYTES), Buffer.from(json)]);
      bytes.writeInt32BE(id, 1);
      return bytes;
    },
  };
}

function validatorOf({ parsed, dependencies }: LoadedSchema): Validator {
  const defaultDraft = DRAFTS[parsed.type === "JSON" ? parsed.draft : 7];
  const root = schemaOf(parsed.text);
  const options = { defaultDraft, retrievalURI: BASE_URI, formatAssertions: false, maxErrors: 10 };
  const validator = new Validator(root, options);
  const base = new URL((typeof root === "object" && (root.$id ?? root.id)) || "", BASE_URI);
  for (const { name, text } of dependencies) {
    const retrievalURI = new URL(name.replace(/#.*/, ""), base).href;
    validator.addSchema(schemaOf(text), { retrievalURI });
  }
  return validator;
}

/** As on the command line, the draft of the root applies to its references too. */
function schemaOf(text: string): Schema {
  const schema = JSON.parse(text) as Schema;
  if (typeof schema === "object") delete schema.$schema;
  return schema;
}

function asInvalidSchema<T>(work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new InvalidSchema(`Cannot apply the JSON Schema: ${reason(cause)}`, { cause });
  }
}

const timed = { work: (): unknown => undefined };
const CONTEXT = createContext(timed);
const CALL_WORK = new Script("work()");

/** `work` may be stopped at any point, so it must not change shared state. Throws ProduceError. */
export function withTimeLimit<T>(work: () => T): T {
  timed.work = work;
  try {
    return CALL_WORK.runInContext(CONTEXT, { timeout: VALIDATION_MS_MAX }) as T;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
    throw new ProduceError(
      "INVALID_RECORD",
      `Validation took over ${VALIDATION_MS_MAX} ms: send fewer records, or simplify the schema`,
    );
  } finally {
    timed.work = () => undefined;
  }
}
