// The few routes of a registry that the serdes use, behind a `fetch` that opens no socket.

import type { SchemaRegistryOptions } from "../registry/options.ts";
import { type SchemaRegistryClient, schemaRegistry } from "../registry/schema_registry.ts";
import type { RegistrySchema, SchemaVersion } from "../registry/types.ts";
import type { SerdeWarning } from "../warning.ts";

export class MemoryRegistry {
  readonly versions: SchemaVersion[] = [];
  /** Each as "METHOD URL". */
  readonly requests: string[] = [];
  readonly warnings: SerdeWarning[] = [];
  /** Replaces the registry's response while it is set. */
  override: ((url: URL, init: RequestInit) => Response | undefined) | undefined;

  client(options: SchemaRegistryOptions = {}, urls = "http://registry.test"): SchemaRegistryClient {
    const respond = async (url: string, init: RequestInit): Promise<Response> => {
      this.requests.push(`${init.method} ${url}`);
      return this.override?.(new URL(url), init) ?? this.#respond(new URL(url), init);
    };
    const onWarning = (warning: SerdeWarning): void => void this.warnings.push(warning);
    return schemaRegistry(urls, { retries: 0, fetch: respond, onWarning, ...options });
  }

  #respond({ pathname }: URL, { body }: RequestInit): Response {
    const [, root, name = "", kind, last] = pathname.split("/").map(decodeURIComponent);
    if (root === "schemas") {
      return found(
        this.versions.find(({ id, guid }) => kind === (name === "ids" ? `${id}` : guid)),
      );
    }
    const versions = this.versions.filter(({ subject }) => subject === name);
    if (typeof body !== "string")
      return found(versions.at(last === "latest" ? -1 : Number(last) - 1));
    const schema = JSON.parse(body) as RegistrySchema;
    const existing = versions.find((one) => one.schema === schema.schema);
    if (existing !== undefined || kind === undefined) return found(existing);
    const id = this.versions.length + 1;
    const guid = `00000000-0000-0000-0000-${String(id).padStart(12, "0")}`;
    this.versions.push({ ...schema, subject: name, version: versions.length + 1, id, guid });
    return Response.json({ id });
  }
}

function found(version: SchemaVersion | undefined): Response {
  if (version !== undefined) return Response.json(version);
  return Response.json({ error_code: 40403, message: "Schema not found" }, { status: 404 });
}

/** The context of a value in the topic `orders`. */
export const ORDERS = { topic: "orders", isKey: false, headers: [] } as const;

/** What a call throws or rejects with. */
export async function failureOf(call: () => unknown): Promise<Error> {
  try {
    await call();
  } catch (error) {
    return error as Error;
  }
  throw new Error("The call did not fail");
}
