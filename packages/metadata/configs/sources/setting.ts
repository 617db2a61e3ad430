// One value as somebody set it, with where it came from: what all sources are turned into before
// they are merged (resolve.ts).

import { Fault } from "@odradek/base";

export interface Setting {
  readonly name: string;
  readonly text: string;
  /**
   * The text as it was written, with references to secrets; absent: there are none. Messages show
   * it in place of `text`.
   */
  readonly written?: string;
  /** Set if the text was made from a variable such as KAFKA_SSL_KEY_CREDENTIALS. */
  readonly isPasswordFile?: true;
  /** For people: `server.properties line 12`, `environment KAFKA_NODE_ID`, `--override`. */
  readonly origin: string;
}

/** `key=value` of the command line, each. `origin`: where else they come from. */
export function readOverrides(overrides: readonly string[], origin = "--override"): Setting[] {
  return overrides.map((override) => {
    const [, name = "", text = ""] = /^([^=]*)=([\s\S]*)$/.exec(override) ?? [];
    if (name.trim() === "") {
      // What follows the key may be a password with the wrong separator.
      const shown = override.replace(/[^\w.-][\s\S]*/, "…");
      throw new Fault("configuration", `Cannot use ${origin} "${shown}": expected key=value`);
    }
    return { name: name.trim(), text, origin };
  });
}
