// Loads the rest of this folder, which only a broker with `odradek.backup.enable` needs.

import type { Refused } from "../../calls/refused.ts";
import type { ReactorBackup } from "./reactor_backup.ts";
import type { BackupService } from "./service.ts";

let loaded: typeof ReactorBackup | undefined;

/** A simulation calls this in advance, because an import does not run in simulated time. */
export async function loadBackup(): Promise<typeof ReactorBackup> {
  return (loaded ??= (await import("./reactor_backup.ts")).ReactorBackup);
}

const OFF: Refused = { refused: "NOT_COORDINATOR", detail: "Backups do not run on this broker" };

/** Rejects calls while there is no service. */
export function optionalBackup(service: () => BackupService | undefined): BackupService {
  return {
    describe: async (request) => service()?.describe(request) ?? OFF,
    alter: async (request) => service()?.alter(request) ?? OFF,
    verify: async (request) => service()?.verify(request) ?? OFF,
    announce: async (pointId) => service()?.announce(pointId) ?? [0],
    poll: async (polls, run) => service()?.poll(polls, run) ?? polls.map(() => OFF),
  };
}
