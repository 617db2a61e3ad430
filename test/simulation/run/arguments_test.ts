// The command line as a table: what is understood, and what is refused with a reason.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Command, readArguments } from "./arguments.ts";

const test = suite("readArguments");

const GOOD: [line: string, expected: Omit<Command, "simulation">][] = [
  ["--node --seed 7", { shows: "transcript", firstSeed: 7, seeds: 1 }],
  ["--seed 0 --node", { shows: "transcript", firstSeed: 0, seeds: 1 }],
  ["--node --seeds 200", { shows: "seeds", firstSeed: 1, seeds: 200 }],
  ["--node --seeds 5 --from 300", { shows: "seeds", firstSeed: 300, seeds: 5 }],
  ["--node --seeds 2 --reactors 3", { shows: "seeds", firstSeed: 1, seeds: 2, reactors: 3 }],
  ["--node --seed 2 --reactors 1", { shows: "transcript", firstSeed: 2, seeds: 1, reactors: 1 }],
  ["--node --seeds 2 --jobs 1", { shows: "seeds", firstSeed: 1, seeds: 2, jobs: 1 }],
  ["--node --seeds 2 --also 0,9", { shows: "seeds", firstSeed: 1, seeds: 2, extraSeeds: [0, 9] }],
  ["--node --planted", { shows: "planted", firstSeed: 1, seeds: 20 }],
  ["--node --planted --seeds 3 --from 9", { shows: "planted", firstSeed: 9, seeds: 3 }],
];

test("readArguments understands names of planted bugs", () => {
  const argv = ["--node", "--planted", "--bugs", "torn_tail_kept,batch_not_copied"];
  assert.equal(readArguments(argv).bugs, ["torn_tail_kept", "batch_not_copied"]);
});

const BAD: [line: string, message: RegExp][] = [
  ["", /which simulation to run, one of --node/],
  ["--seeds 3", /which simulation/],
  ["--node", /what to run: --seed N, --seeds N, --planted or --terms/],
  ["--node --from 3", /what to run/],
  ["--node --seed 1 --seeds 2", /--seed stands alone/],
  ["--node --seed 1 --planted", /--seed stands alone/],
  ["--node --seed 1 --from 1", /--seed stands alone/],
  ["--node --seed x", /--seed takes a whole number from 0 on, not "x"/],
  ["--node --seed 1.5", /--seed takes a whole number/],
  ["--node --seed 99999999999999999999", /--seed takes a whole number/],
  ["--node --seeds 0", /--seeds takes a whole number from 1 on, not "0"/],
  ["--node --seeds 2 --from=-1", /--from takes a whole number from 0 on, not "-1"/],
  ["--node --raft --seed 1", /which simulation/],
  ["--node --tiered --seed 1", /which simulation/],
  ["--node --terms", /--terms is none of --node/],
  ["--cluster --terms --seed 1", /--seed stands alone/],
  ["--node --seeds 2 --bugs batch_not_copied", /--bugs goes with --planted/],
  ["--node --planted --bugs no_such", /--bugs has "no_such", not one of acknowledged_before_sync/],
  ["--node --seed 1 --reactors 0", /--reactors takes a whole number from 1 on, not "0"/],
  ["--raft --seed 1 --reactors 3", /--reactors is none of --raft/],
  ["--node --seeds 1 --jobs 0", /--jobs takes a whole number from 1 on/],
  ["--node --seeds 1 --also 3,x", /--also takes a whole number from 0 on, not "x"/],
  ["--node --seed 1 --also 3", /--also goes with --seeds/],
  ["--node --sede 1", /sede/],
  ["--node 7", /7/],
];

for (const [line, expected] of GOOD) {
  test(`readArguments understands ${line}`, () => {
    assert.equal(readArguments(line.split(" ")), { simulation: "node", ...expected });
  });
}

test("readArguments gives each simulation the seeds that its planted bugs need", () => {
  const raft = { simulation: "raft", shows: "planted", firstSeed: 1, seeds: 4000 };
  assert.equal(readArguments(["--raft", "--planted"]), raft);
});

test("readArguments accepts the flags of the tiered profile in any order", () => {
  assert.is(readArguments(["--tiered", "--seed", "1", "--cluster"]).simulation, "cluster --tiered");
});

test("readArguments understands the terms of clusters", () => {
  const terms = { simulation: "cluster", shows: "terms", firstSeed: 1, seeds: 3 };
  assert.equal(readArguments(["--cluster", "--terms", "--seeds", "3"]), terms);
});

for (const [line, message] of BAD) {
  test(`readArguments refuses "${line}"`, () => {
    assert.throws(() => readArguments(line.split(" ").filter((word) => word !== "")), message);
  });
}

test.run();
