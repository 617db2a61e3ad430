// A move between log directories survives a crash or a failing disk at each of its disk operations.
// Runs in test:full, for about 60 s.
// Runs nightly.

import { suite } from "uvu";
import { KB } from "./loaded_cluster.ts";
import { other, single } from "./two_disks.ts";

const test = suite("faults during moves between log directories");

for (const how of ["kill", "power loss"] as const) {
  test(`a ${how} at every step loses nothing`, async () => {
    const nodes = await single(1, KB);
    await nodes.atEveryStep(() => {
      nodes.machine(1).crash(how);
      return async () => undefined;
    });
  });
}

for (const side of ["source", "destination"]) {
  test(`a ${side} disk that fails at every step loses nothing`, async () => {
    const nodes = await single(2, KB);
    const machine = nodes.machine(1);
    machine.endangerData();
    await nodes.atEveryStep((from) => {
      const heal = machine.disk.faults.fail(side === "source" ? from : other(from));
      return async () => {
        heal();
        machine.crash("power loss");
      };
    }, /-stray$/);
  });
}

test.run();
