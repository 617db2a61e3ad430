// Credentials that rotate without a restart: those of a properties file in the format of Aiven's
// plugin, and those of the SDK's default chain, which by itself reads its files only once.

import { homedir } from "node:os";
import { type Clock, reason } from "@odradek/base";
import { parseProperties } from "@odradek/base/texts/properties";
import { readFileUpTo } from "@odradek/log/disk/size_limit";

export interface AccessKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
  readonly expiration?: Date;
}

export interface CredentialsProvider {
  (properties?: Record<string, unknown>): Promise<AccessKeys>;
  /** The SDK calls it when the store has rejected the keys as expired. */
  readonly invalidate?: ((keys: unknown) => void) | undefined;
}

type FileContent = { readonly text: string } | { readonly problem: string };

export interface CredentialsSource {
  readonly paths: readonly string[];
  /** Called again whenever one of the files has changed. */
  providerOf(files: readonly FileContent[]): CredentialsProvider;
}

const TIERED_PREFIX = "rsm.config.storage.";
const CHECK_INTERVAL_MS = 10_000;
const FILE_BYTES_MAX = 16 * 2 ** 20;

export class RotatingCredentials {
  /** The `credentials` option of a client. */
  readonly provider: CredentialsProvider;
  readonly #source: CredentialsSource;
  readonly #clock: Clock;
  #current: { readonly content: string; readonly provider: CredentialsProvider } | undefined;
  #checked: Promise<CredentialsProvider> | undefined;
  /** Infinite during a check, so that a file that hangs occupies only one thread. */
  #nextCheckMs = 0;
  /** Used while a file is absent or half written, until the store rejects them. */
  #lastKeys: AccessKeys | undefined;

  constructor(source: CredentialsSource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
    const resolve: CredentialsProvider = (properties) => this.#resolve(properties);
    this.provider = Object.assign(resolve, {
      // Without this mark, the SDK would keep the first result.
      memoized: true,
      invalidate: (keys: unknown) => this.#current?.provider.invalidate?.(keys),
    });
  }

  /** Reads the files now, because the store has rejected the keys. */
  async reload(): Promise<void> {
    // A check in progress may have read a file before it changed.
    await this.#checked;
    this.#lastKeys = undefined;
    if (this.#nextCheckMs !== Infinity) this.#checked = this.#check();
  }

  async #resolve(properties?: Record<string, unknown>): Promise<AccessKeys> {
    if (this.#checked === undefined || this.#clock.monotonic() >= this.#nextCheckMs) {
      this.#checked = this.#check();
    }
    const provider = await this.#checked;
    try {
      const keys = await provider(properties);
      this.#lastKeys = keys.expiration === undefined ? keys : undefined;
      return keys;
    } catch (error) {
      if (this.#lastKeys === undefined) throw error;
      return this.#lastKeys;
    }
  }

  async #check(): Promise<CredentialsProvider> {
    this.#nextCheckMs = Infinity;
    const files = await Promise.all(this.#source.paths.map(readContent));
    this.#nextCheckMs = this.#clock.monotonic() + CHECK_INTERVAL_MS;
    const content = JSON.stringify(files);
    if (this.#current?.content !== content) {
      this.#current = { content, provider: this.#source.providerOf(files) };
    }
    return this.#current.provider;
  }
}

async function readContent(path: string): Promise<FileContent> {
  try {
    return { text: new TextDecoder().decode(await readFileUpTo(path, FILE_BYTES_MAX)) };
  } catch (error) {
    return { problem: reason(error) };
  }
}

/** `configPrefix` may precede the keys in the file, as may that of Aiven's plugin. */
export function credentialsFile(path: string, configPrefix = TIERED_PREFIX): CredentialsSource {
  const prefixes = [configPrefix, TIERED_PREFIX, ""];
  return {
    paths: [path],
    providerOf: ([file = { text: "" }]) => {
      const keys = "text" in file ? keysIn(file.text, prefixes) : undefined;
      if (keys !== undefined) return async () => keys;
      const expected = "expected properties with aws.access.key.id and aws.secret.access.key";
      const message = "problem" in file ? file.problem : `Cannot use "${path}": ${expected}`;
      return () => Promise.reject(namedError("CredentialsFileError", message));
    },
  };
}

function keysIn(text: string, prefixes: readonly string[]): AccessKeys | undefined {
  const values = propertiesIn(text);
  const find = (key: string) => prefixes.map((prefix) => values.get(prefix + key)).find(Boolean);
  const [accessKeyId, secretAccessKey] = [find("aws.access.key.id"), find("aws.secret.access.key")];
  if (accessKeyId === undefined || secretAccessKey === undefined) return undefined;
  const sessionToken = find("aws.session.token");
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

/** Empty if the text is malformed. */
function propertiesIn(content: string): Map<string, string> {
  try {
    return new Map(parseProperties(content).map(({ name, text }) => [name, text.trim()]));
  } catch {
    return new Map();
  }
}

/** `createChain` returns the SDK's default chain, with nothing cached. */
export function defaultChain(createChain: () => CredentialsProvider): CredentialsSource {
  const paths = [
    process.env["AWS_SHARED_CREDENTIALS_FILE"] || "~/.aws/credentials",
    process.env["AWS_CONFIG_FILE"] || "~/.aws/config",
  ];
  return {
    paths: paths.map((path) => path.replace(/^~(?=\/)/, homeFolder)),
    providerOf: (files) => {
      const chain = createChain();
      if (!files.some(needsForbiddenProcess)) return chain;
      // The chain hides the error of each provider but the last.
      const message = "A broker cannot run the credential_process of an AWS profile";
      const explained: CredentialsProvider = (properties) =>
        chain(properties).catch((error: Error) => {
          if (error.name !== "CredentialsProviderError") throw error;
          throw namedError("CredentialProcessError", `${message} (${error.message})`);
        });
      return Object.assign(explained, { invalidate: (keys: unknown) => chain.invalidate?.(keys) });
    },
  };
}

/** A container's user may have no entry in /etc/passwd. */
function homeFolder(): string {
  try {
    return homedir();
  } catch {
    return "";
  }
}

function needsForbiddenProcess(file: FileContent): boolean {
  // `permission` exists only under Node's permission model, with which a node runs.
  const isForbidden = process.permission?.has("child") === false;
  return isForbidden && "text" in file && /^[ \t]*credential_process[ \t]*=/m.test(file.text);
}

function namedError(name: string, message: string): Error {
  return Object.assign(new Error(message), { name });
}
