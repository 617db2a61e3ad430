// Binds MIT Kerberos: GSS-API's C interface (RFC 2744), its credential store extension, and a few
// functions of libkrb5. Most of them read files or the network, so they run on the thread pool.

import { Fault, reason } from "@odradek/base";
import { koffi } from "../ffi.ts";
import { callAside } from "../calls.ts";

/** An opaque pointer in an array, into which a call can write. */
export type GssHandle = [unknown];

export interface GssBuffer {
  length: number;
  value: unknown;
}

const POINTER = "void *";
const HANDLE = koffi.inout(koffi.pointer(POINTER));
const NUMBER = koffi.inout(koffi.pointer("uint32"));
const INPUT = koffi.pointer(koffi.struct({ length: "size_t", value: POINTER }));
const OUTPUT = koffi.inout(INPUT);
const ENTRY = koffi.struct({ key: "str", value: "str" });
const STORE = koffi.pointer(koffi.struct({ count: "uint32", elements: koffi.pointer(ENTRY) }));

type ParameterTypes = (string | ReturnType<typeof koffi.pointer | typeof koffi.inout>)[];

/** A declaration file cannot name the inferred types, which koffi does not export. */
function signatures<Name extends string>(
  table: Record<Name, ParameterTypes>,
): Record<Name, ParameterTypes> {
  return table;
}

/** Without the first parameter, which is always the minor status. */
const GSS_PARAMETERS = signatures({
  accept_sec_context: [
    ...[HANDLE, POINTER, INPUT, POINTER],
    ...[HANDLE, POINTER, OUTPUT, NUMBER, POINTER, POINTER],
  ],
  acquire_cred_from: [POINTER, "uint32", POINTER, "int", STORE, HANDLE, POINTER, POINTER],
  delete_sec_context: [HANDLE, POINTER],
  display_name: [POINTER, OUTPUT, POINTER],
  display_status: ["uint32", "int", POINTER, NUMBER, OUTPUT],
  import_name: [INPUT, POINTER, HANDLE],
  init_sec_context: [
    ...[POINTER, HANDLE, POINTER, POINTER, "uint32", "uint32", POINTER, INPUT],
    ...[POINTER, OUTPUT, POINTER, NUMBER],
  ],
  inquire_context: [POINTER, POINTER, HANDLE, POINTER, POINTER, POINTER, POINTER, POINTER],
  release_buffer: [OUTPUT],
  release_cred: [HANDLE],
  release_name: [HANDLE],
  unwrap: [POINTER, INPUT, OUTPUT, POINTER, POINTER],
  wrap: [POINTER, "int", "uint32", INPUT, POINTER, OUTPUT],
});

const KRB5_PARAMETERS = signatures({
  cc_destroy: [POINTER, POINTER],
  cc_resolve: [POINTER, "str", HANDLE],
  free_context: [POINTER],
  free_default_realm: [POINTER, POINTER],
  free_host_realm: [POINTER, POINTER],
  get_default_realm: [POINTER, HANDLE],
  get_host_realm: [POINTER, "str", HANDLE],
  init_context: [HANDLE],
});

type GssFunction = keyof typeof GSS_PARAMETERS;
type Bound = (...args: unknown[]) => number;

const CONTINUE_NEEDED = 1;
const STATUS_TYPE = { major: 1, minor: 2 };
/** The library reports a minor status of 0 as a number from here on. */
const MAPPED_MINOR = { min: 100_000, max: 200_000 };

/** A failed call. `code` is a Kerberos error code or an errno; 0 if there is none. */
export class GssError extends Error {
  readonly code: number;

  constructor(message: string, code = 0) {
    super(message);
    this.code = code;
  }
}

export class GssLibrary {
  readonly #library: ReturnType<typeof koffi.load>;
  readonly #functions = new Map<string, Bound>();

  /** Throws Fault "configuration". */
  constructor(file = "libgssapi_krb5.so.2") {
    try {
      // Node.js exports its own OpenSSL, to which a Kerberos built for the OS's must not bind.
      this.#library = koffi.load(file, { deep: true });
      for (const [name, types] of Object.entries(GSS_PARAMETERS)) {
        this.#functions.set(name, this.#library.func(`gss_${name}`, "uint32", [NUMBER, ...types]));
      }
      for (const [name, types] of Object.entries(KRB5_PARAMETERS)) {
        this.#functions.set(name, this.#library.func(`krb5_${name}`, "int32", types));
      }
    } catch (cause) {
      const what = `Kerberos (GSSAPI) needs Linux with the MIT Kerberos library ${file}`;
      const remedy = "install libgssapi-krb5-2 (Debian, Ubuntu) or krb5-libs (Red Hat)";
      throw new Fault("configuration", `${what}: ${remedy}. ${reason(cause)}`, { cause });
    }
  }

  /** The value of an exported pointer, such as an OID. */
  constant(name: string): unknown {
    return koffi.decode(this.#library.symbol(name), POINTER);
  }

  /** Returns false if the context needs another token. Throws GssError. */
  async call(name: GssFunction, ...args: unknown[]): Promise<boolean> {
    const minor: [number] = [0];
    const major = await this.#callAside(name, [minor, ...args]);
    if (major <= CONTINUE_NEEDED) return major === 0;
    const [code] = minor;
    if (code === 0 || (code >= MAPPED_MINOR.min && code < MAPPED_MINOR.max)) {
      throw new GssError(this.#statusText(major, STATUS_TYPE.major));
    }
    throw new GssError(this.#statusText(code, STATUS_TYPE.minor), code | 0);
  }

  /** Returns a Kerberos error code, or 0. */
  krb5(name: keyof typeof KRB5_PARAMETERS, ...args: unknown[]): Promise<number> {
    return this.#callAside(name, args);
  }

  /** Returns a copy of what `fill` has written, and frees the original even if it fails. */
  async output(fill: (buffer: GssBuffer) => Promise<unknown>): Promise<Uint8Array> {
    const buffer: GssBuffer = { length: 0, value: null };
    try {
      await fill(buffer);
      return bytesOf(buffer);
    } finally {
      this.#functions.get("release_buffer")?.([0], buffer);
    }
  }

  async #callAside(name: string, args: unknown[]): Promise<number> {
    try {
      return await callAside(this.#functions.get(name), args);
    } finally {
      // The call has pointers into the arguments, which this use keeps from being collected.
      args.length = 0;
    }
  }

  #statusText(status: number, type: number): string {
    const buffer: GssBuffer = { length: 0, value: null };
    this.#functions.get("display_status")?.([0], status, type, null, [0], buffer);
    const text = new TextDecoder().decode(bytesOf(buffer));
    this.#functions.get("release_buffer")?.([0], buffer);
    return text || `status ${status}`;
  }
}

export function inputOf(bytes: Uint8Array): GssBuffer {
  return { length: bytes.length, value: bytes };
}

function bytesOf({ length, value }: GssBuffer): Uint8Array {
  return length === 0 ? new Uint8Array(0) : koffi.decode(value, "uint8", length);
}
