// A replay of the journal only restores what a segment has had. So while a log is open, every entry
// that a start would apply has the bytes of its segment: none survives a truncation or a rewrite.

import type { PartitionLog } from "@odradek/log";
import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import { isInFile, journaledBytes } from "../../truth/journal.ts";
import type { World } from "../../world/world.ts";

const NAME = "journal";

export function checkJournal(
  world: World,
  { name, disk }: { readonly name: string; readonly disk: SimulatedDisk },
  { directory }: Pick<PartitionLog, "directory">,
): void {
  const folder = disk.find(directory);
  for (const [segment, file] of folder?.kind === "directory" ? folder.entries : []) {
    if (file.kind !== "file" || !segment.endsWith(".log")) continue;
    const path = `${directory}/${segment}`;
    const content = file.content.subarray(0, file.size);
    const stale = journaledBytes(disk, path).find((entry) => !isInFile(entry, content));
    world.expect(
      stale === undefined,
      NAME,
      () => `A replay on ${name} would change ${path} at position ${stale?.position}`,
    );
  }
}
