// The command line of `scripts/run.ts simulate`.

import { reason } from "@odradek/base";
import { parseArgs } from "node:util";
import { unusable, wholeNumber } from "../../harness/command_line.ts";
import { isSimulation, type Simulation, SIMULATIONS, type SimulationName } from "./simulations.ts";

export interface Command {
  readonly simulation: SimulationName;
  /**
   * "transcript": of the first seed; "planted": each bug until a seed catches it; "terms": the same
   * with terms that promise less.
   */
  readonly shows: "transcript" | "seeds" | "planted" | "terms";
  readonly firstSeed: number;
  /** With planted bugs: at most. */
  readonly seeds: number;
  /** Of each node; absent: as each seed says. */
  readonly reactors?: number;
  /** The planted bugs to run, by name; absent: all. */
  readonly bugs?: readonly string[];
  /** The number of seeds or bugs to run in parallel; absent: one per core. */
  readonly jobs?: number;
  /** Seeds to run before the others. */
  readonly extraSeeds?: readonly number[];
}

export const USAGE = `Usage: node scripts/run.ts simulate SIMULATION MODE

SIMULATION
  --node       one broker with several producers and consumers
  --raft       a quorum of two to five consensus cores, whose voters may change, and observers
  --ring       two reactors and the rings between them, which take turns at any access
  --controllers  three controllers and three brokers of a control plane, and the network between
  --cluster    three nodes, replicas of each partition on all, and the network between
  --cluster --focused  shorter seeds of the same, each of which repeats one rare fault
  --cluster --power  shorter seeds of the same, in which any set of nodes loses power
  --cluster --tiered  shorter seeds of the same, concentrated on tiered storage
  --cluster --backup  shorter seeds of the same, with backups and restores
  --upkeep     retention and compaction on one reactor, while topics change
  --mirroring  two clusters and a link, with a promotion or a failover, and a failback
  --switches   two clusters whose administrator runs any mirroring command at any time
  --histories  backups and tiering across rollbacks, clones, rehearsed failovers and damage
  --starts     nodes start with missing volumes or wrong directories, which is then corrected
  --client     the model test of @odradek/client: random API calls on one or three nodes
  --groups     classic, consumer, mixed and streams groups on one or three nodes
  --queues     share groups on one or three nodes
  --delays     kafka.queue() with retries and delayed jobs, on one or three nodes
  --streams    three instances of @odradek/streams

MODE
  --seed N     one seed: a line for each event; the same lines each time
  --seeds N    N seeds, shared over the cores: a line for each, a summary last
  --planted    every planted bug, until a seed catches it: a line for each; with --seeds N at most
               N seeds for each of them, else 20, of --raft 4000, of --ring 2000, of --controllers
               40, of --cluster and --streams 100, of --focused, --power, --tiered, --starts,
               --client, --groups and --queues 200. A seed catches a bug only if it is clean
               without it
  --terms      of --cluster: clients on terms that promise less, until a seed shows what they cost,
               loss or doubles, as expected; with --seeds N in at most N seeds
  --bugs LIST  with --planted: only these, by their names
  --from SEED  the first seed of --seeds, --planted and --terms, else 1. A planted bug
               with a pinned seed runs that one first
  --also LIST  with --seeds or --planted: runs these seeds first
  --jobs N     how many seeds or bugs run in parallel, else one per core
  --reactors N  of --node, --cluster, --groups, --queues and --delays: reactors per node, else
               1 or 3`;

/** Fault "configuration" if nothing can be made of it. */
export function readArguments(argv: readonly string[]): Command {
  const { reactors, bugs, jobs, extraSeeds, ...given } = parsed(argv);
  const command: Command = {
    ...withBugs(commandOf(given), bugs),
    ...(jobs !== undefined && { jobs }),
    ...(extraSeeds !== undefined && { extraSeeds }),
  };
  if (extraSeeds !== undefined && command.shows === "transcript") {
    throw unusable("--also goes with --seeds or --planted");
  }
  if (reactors === undefined) return command;
  const { hasReactors }: Simulation = SIMULATIONS[command.simulation];
  if (hasReactors === undefined) throw unusable(`--reactors is none of --${command.simulation}`);
  return { ...command, reactors };
}

function withBugs(command: Command, bugs: readonly string[] | undefined): Command {
  if (bugs === undefined) return command;
  if (command.shows !== "planted") throw unusable("--bugs goes with --planted");
  const known = SIMULATIONS[command.simulation].planted.map(({ name }) => name);
  const unknown = bugs.find((name) => !known.includes(name));
  if (unknown === undefined) return { ...command, bugs };
  throw unusable(`--bugs has "${unknown}", not one of ${known.join(", ")}`);
}

function commandOf(
  given: Omit<ReturnType<typeof parsed>, "reactors" | "bugs" | "jobs" | "extraSeeds">,
): Command {
  const { simulation, seed, seeds, from, planted, terms } = given;
  if (seed !== undefined && (seeds ?? from ?? planted ?? terms) !== undefined) {
    throw unusable("--seed stands alone: leave --seeds, --from, --planted and --terms out");
  }
  if (seed !== undefined) return { simulation, shows: "transcript", firstSeed: seed, seeds: 1 };
  const firstSeed = from ?? 1;
  const { plantedSeeds, terms: known }: Simulation = SIMULATIONS[simulation];
  if (terms === true) {
    if (known === undefined) throw unusable(`--terms is none of --${simulation}`);
    return { simulation, shows: "terms", firstSeed, seeds: seeds ?? plantedSeeds };
  }
  if (planted === true) {
    return { simulation, shows: "planted", firstSeed, seeds: seeds ?? plantedSeeds };
  }
  if (seeds === undefined) {
    throw unusable("say what to run: --seed N, --seeds N, --planted or --terms");
  }
  return { simulation, shows: "seeds", firstSeed, seeds };
}

function parsed(argv: readonly string[]) {
  const { seed, seeds, from, reactors, planted, terms, bugs, jobs, also, ...flags } =
    valuesOf(argv);
  const simulation = Object.keys(flags)
    .sort((a, b) => Number(isSimulation(b)) - Number(isSimulation(a))).join(" --");
  if (!isSimulation(simulation)) {
    const known = Object.keys(SIMULATIONS).map((name) => `--${name}`).join(", ");
    throw unusable(`say which simulation to run, one of ${known}`);
  }
  return {
    simulation,
    seed: wholeNumber("--seed", seed, 0),
    seeds: wholeNumber("--seeds", seeds, 1),
    from: wholeNumber("--from", from, 0),
    reactors: wholeNumber("--reactors", reactors, 1),
    planted,
    terms,
    bugs: bugs?.split(","),
    jobs: wholeNumber("--jobs", jobs, 1),
    extraSeeds: also?.split(",").flatMap((one) => wholeNumber("--also", one, 0) ?? []),
  };
}

function valuesOf(argv: readonly string[]) {
  const simulations = Object.fromEntries(
    Object.keys(SIMULATIONS).flatMap((name) => name.split(" --"))
      .map((name) => [name, { type: "boolean" } as const]),
  );
  try {
    const { values } = parseArgs({
      args: [...argv],
      options: {
        ...simulations,
        seed: { type: "string" },
        seeds: { type: "string" },
        from: { type: "string" },
        reactors: { type: "string" },
        planted: { type: "boolean" },
        terms: { type: "boolean" },
        bugs: { type: "string" },
        jobs: { type: "string" },
        also: { type: "string" },
      },
    });
    return values;
  } catch (error) {
    throw unusable(reason(error));
  }
}
