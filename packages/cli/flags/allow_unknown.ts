// The one flag with which a command proceeds on a state that it could not read completely.

import type { Command } from "commander";

/** Sets `allowUnknown` of `UnknownOptions`. */
export function addAllowUnknownFlag(command: Command): Command {
  return command.option(
    "--allow-unknown",
    "proceed even if topics are hidden from this user or a broker does not respond",
  );
}
