// Validates values against a user's JSON Schema in a node. `validator.ts` compiles a schema to
// code, which a node must not do. A timeout stops a pattern that takes exponential time.

import { createContext, Script } from "node:vm";
import { type Schema, Validator } from "@cfworker/json-schema";
import { reason } from "@odradek/base";
import { InvalidSchema } from "@odradek/schemas";
import type { LoadedSchema } from "../registry/schema_registry.ts";
import type { Validate } from "./validator.ts";

const DRAFTS = { 4: "4", 7: "7", 2019: "2019-09", 2020: "2020-12" } as const;
/** It only resolves relative references. Nothing is fetched. */
const BASE_URI = "https://schemas.invalid/root";
const VALIDATION_MS_MAX = 1000;

export class ValidationTimeout extends Error {
  override readonly name = "ValidationTimeout";
}

/** Call the result only in `withTimeLimit`. Both throw InvalidSchema. */
export function interpretedValidator(schema: LoadedSchema): Validate {
  const validator = asInvalidSchema(() => validatorOf(schema));
  return ({ value }) => {
    const { valid, errors } = asInvalidSchema(() => validator.validate(value));
    const last = errors.at(-1);
    return valid ? [] : [{ message: `${last?.instanceLocation}: ${last?.error}`, path: [] }];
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

/** Throws ValidationTimeout. `work` may stop at any point, so it must not change shared state. */
export function withTimeLimit<T>(work: () => T): T {
  timed.work = work;
  try {
    return CALL_WORK.runInContext(CONTEXT, { timeout: VALIDATION_MS_MAX }) as T;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
    throw new ValidationTimeout(`Validation took over ${VALIDATION_MS_MAX} ms`);
  } finally {
    timed.work = () => undefined;
  }
}
