// The files that the Kerberos library uses, according to the variables of the process.

import { Fault } from "@odradek/base";
import { koffi } from "../ffi.ts";

const libc = koffi.load(null);
/** A worker's `process.env` is a copy, which may be older than `useKerberosConfig`. */
const getenv: (name: string) => string | null = libc.func("const char *getenv(const char *)");
/** Node's permission model would reject `fs.access`, but does not apply to the library. */
const access: (path: string, mode: number) => number = libc.func("int access(const char *, int)");
const WRITABLE = 2;

export function configPath(): string {
  return getenv("KRB5_CONFIG") ?? "/etc/krb5.conf";
}

/** Throws Fault "configuration" if the library would reject every ticket. */
export function checkReplayCache(): void {
  if (getenv("KRB5RCACHENAME") !== null || getenv("KRB5RCACHETYPE") !== null) return;
  const folder = getenv("KRB5RCACHEDIR") ?? getenv("TMPDIR") ?? "/var/tmp";
  if (access(folder, WRITABLE) === 0) return;
  const what = `Cannot write the Kerberos replay cache in "${folder}"`;
  throw new Fault("configuration", `${what}: set KRB5RCACHEDIR to a writable directory`);
}
