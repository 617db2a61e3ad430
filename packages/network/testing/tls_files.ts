// A keystore and a truststore in memory, filled from `testdata/tls/rotation/`, with a logger that
// records its lines.

import { readFileSync } from "node:fs";
import { Fault } from "@odradek/base";
import type { SuccessionRules, TlsSettings } from "../security/tls/mod.ts";

/** The content of a test file, by its name without `.pem`. */
export function pemOf(name: string): string {
  return readFileSync(new URL(`../testdata/tls/rotation/${name}.pem`, import.meta.url), "utf8");
}

export function tlsSettings(
  more: Partial<TlsSettings & SuccessionRules> = {},
): TlsSettings & SuccessionRules {
  const keys = (store: string) => ({ store, password: "password", keyPassword: "key password" });
  return {
    keyStore: { location: "keystore", keys: keys("ssl.keystore.location") },
    trustStore: { location: "truststore", keys: keys("ssl.truststore.location") },
    protocols: ["TLSv1.2", "TLSv1.3"],
    ciphers: [],
    clientAuth: "required",
    allowsOtherName: false,
    allowsFewerHosts: false,
    ...more,
  };
}

export class TlsFiles {
  /** Paths that cannot be read, as if they belonged to another user. */
  readonly denied = new Set<string>();
  readonly lines: string[] = [];
  readonly logger = {
    info: (line: unknown): void => void this.lines.push(`info ${line}`),
    warn: (line: unknown): void => void this.lines.push(`warn ${line}`),
    error: (line: unknown): void => void this.lines.push(`error ${line}`),
  };
  readonly #files = new Map<string, { readonly text: string; readonly modifiedMs: number }>();
  #writes = 0;

  constructor(keystore: string, truststore = "old_ca") {
    this.write({ keystore, truststore });
  }

  /** Replaces files, by path, with test files. */
  write(names: Readonly<Record<string, string>>): void {
    for (const [path, name] of Object.entries(names)) {
      this.#files.set(path, { text: pemOf(name), modifiedMs: ++this.#writes });
    }
  }

  async readWhole(path: string): Promise<Uint8Array | undefined> {
    if (this.denied.has(path)) throw new Fault("disk", "permission denied");
    const file = this.#files.get(path);
    return file && new TextEncoder().encode(file.text);
  }

  modifiedMs(path: string): number | undefined {
    return this.#files.get(path)?.modifiedMs;
  }
}
