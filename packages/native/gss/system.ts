// The entry to the OS's Kerberos library, which is loaded only if GSSAPI is configured.

import type { Gss, LoadGss } from "@odradek/base/gss";
import { requirePosix } from "../posix.ts";

let loading: Promise<Gss> | undefined;

export const systemGss: LoadGss = () => (loading ??= load());

async function load(): Promise<Gss> {
  requirePosix("Kerberos");
  const { MitGss } = await import("./mit_gss.ts");
  return new MitGss();
}

/** Selects the krb5.conf of the whole process. Call it on the main thread. */
export function useKerberosConfig(path: string | undefined): void {
  if (path !== undefined) process.env["KRB5_CONFIG"] = path;
}
