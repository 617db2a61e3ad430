// Connects a reactor to the schema registry of its node.

import type { SchemaLog } from "@odradek/protocol/messages/odradek/schema_log";
import type { SchemaValidation } from "./schema_validation.ts";

/** What a reactor offers to the registry. */
export interface RegistryLink {
  readonly log: SchemaLog;
  readonly validation: Pick<SchemaValidation, "attach" | "invalidate">;
}
