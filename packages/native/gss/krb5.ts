// What GSS-API lacks: the realms of krb5.conf, and the removal of a ticket cache.

import { Fault } from "@odradek/base";
import { koffi } from "../ffi.ts";
import { configPath } from "./environment.ts";
import type { GssHandle, GssLibrary } from "./library.ts";

/** Empty if none is configured. */
export function defaultRealm(library: GssLibrary): Promise<string> {
  return withContext(library, async (context) => {
    const realm: GssHandle = [null];
    if ((await library.krb5("get_default_realm", context, realm)) !== 0) return "";
    const name = koffi.decode.string(realm[0]);
    await library.krb5("free_default_realm", context, realm[0]);
    return name;
  });
}

/** The realm by `[domain_realm]`. If it is empty, the client's own KDC decides. */
export function realmOfHost(library: GssLibrary, host: string): Promise<string> {
  return withContext(library, async (context) => {
    const realms: GssHandle = [null];
    if ((await library.krb5("get_host_realm", context, host, realms)) !== 0) return "";
    const first: string | null = koffi.decode(realms[0], "str");
    await library.krb5("free_host_realm", context, realms[0]);
    return first ?? "";
  });
}

export function destroyCache(library: GssLibrary, name: string): Promise<void> {
  return withContext(library, async (context) => {
    const cache: GssHandle = [null];
    if ((await library.krb5("cc_resolve", context, name, cache)) !== 0) return;
    await library.krb5("cc_destroy", context, cache[0]);
  });
}

async function withContext<T>(
  library: GssLibrary,
  use: (context: unknown) => Promise<T>,
): Promise<T> {
  const context: GssHandle = [null];
  const code = await library.krb5("init_context", context);
  if (code !== 0) {
    const what = `Cannot read the Kerberos configuration ${configPath()} (error ${code})`;
    throw new Fault("configuration", `${what}: check its syntax, permissions and included files`);
  }
  try {
    return await use(context[0]);
  } finally {
    await library.krb5("free_context", context[0]);
  }
}
