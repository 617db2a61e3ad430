// A process that runs the seeds it is sent, one after the other. Arguments: the simulation, the bug
// that is planted into the code under test, and how many reactors a node has; both may be empty.

import { flushCompileCache } from "node:module";
import { plant } from "../planted/planted_bug.ts";
import { isSimulation, plantable, SIMULATIONS, type Simulate } from "./simulations.ts";

async function load(name = "", bugName = ""): Promise<Simulate> {
  if (!isSimulation(name)) throw new Error(`There is no simulation "${name}"`);
  const { load } = SIMULATIONS[name];
  if (bugName === "") return await load();
  const bug = plantable(name).find((one) => one.name === bugName);
  if (bug === undefined) throw new Error(`There is no bug "${bugName}" to be planted`);
  const { checkPlanted } = plant(bug);
  const simulate = await load();
  checkPlanted();
  return simulate;
}

if (import.meta.main) {
  const [, , name, bugName, count = ""] = process.argv;
  const reactors = count === "" ? undefined : Number(count);
  const loading = load(name, bugName);
  process.on("message", async (seed: number) => {
    const simulate = await loading;
    // Node would write it on exit, but this process is killed.
    flushCompileCache();
    process.send?.(await simulate(seed, { reactors }));
  });
  process.once("disconnect", () => process.exit());
}
